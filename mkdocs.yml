# The settings with which `./dev docs` builds the pages in docs/ into a site, using Debian 12's MkDocs.
site_name: Parley
site_dir: build/docs
use_directory_urls: false  # The pages' links then also work without a web server.
theme:
  name: readthedocs
  highlightjs: false
extra_css: [tools/site.css]
hooks: [docs/tools/mkdocs_hooks.py]

# The hooks add the pages below repository/, which are files outside docs/.
nav:
  - Contents: index.md
  - Getting started:
      - Overview: repository/README.md
      - tutorial.md
      - failover-demo.md
      - glossary.md
  - The lab:
      - Overview: lab/index.md
      - lab/page.md
      - lab/designs.md
      - lab/classroom.md
      - lab/model-checking.md
      - lab/add-a-protocol.md
  - Using Parley:
      - user-guide.md
      - notifications.md
      - markdown.md
      - rooms.md
      - files.md
      - people.md
      - second-factor.md
      - single-sign-on.md
      - erasure.md
  - Operating Parley:
      - Overview: operating.md
      - operate/one-server.md
      - operate/cluster.md
      - operate/by-hand.md
      - operate/containers.md
      - operate/certificates.md
      - operate/one-address.md
      - operate/reverse-proxy.md
      - operate/push.md
      - operate/monitor.md
      - operate/backup.md
      - operate/file-store.md
      - operate/upgrade.md
      - operate/machines.md
      - operate/rotate-ca.md
      - operate/data-folder.md
      - operate/capacity.md
      - operate/import.md
      - operate/import-contents.md
      - operate/export.md
      - operate/troubleshooting.md
      - operate/disaster-recovery.md
      - settings.md
      - monitoring.md
      - security.md
      - releases.md
      - performance.md
  - Programming:
      - cli.md
      - api.md
      - bots.md
      - webhooks.md
      - export-format.md
      - protocol.md
  - Reference:
      - reference/cli.md
      - reference/settings.md
      - reference/metrics.md
      - reference/api.md
  - Contributing:
      - repository/CONTRIBUTING.md
      - architecture.md
      - consensus.md
      - log-format.md
      - backup-repository.md
      - state-machine.md
      - delivery.md
      - import-design.md
      - login-design.md
      - purging.md
      - web.md
      - design-decisions.md
      - testing.md
      - repository/tests/scenarios.md
