# shellcheck shell=bash
# ./dev lint and ./dev format. scripts/stages.sh explains the format of the stage lists.

install_lint_stage='install lint | 1 | require_packages build lint'
quick_lint_stages=(
  'style          | 1 | lint_style'
  'web app        | 1 | lint_web_app'
  'api definition | 1 | lint_api'
)

# project_files PATTERN…: prints the project's files that match, including new files that are not committed yet.
project_files() {
  local file
  git ls-files -co --exclude-standard -- "$@" | while read -r file; do [[ ! -f $file ]] || echo "$file"; done
}

cxx_files() { project_files {src,tests,bench}/'*'.{cc,h}; }
python_files() { project_files '*.py'; }

# changed_cxx_files COMMIT: prints the C++ files that differ from the commit, whether the change is committed or not.
changed_cxx_files() { grep -Fxf <(git diff --name-only "$1"; git ls-files -o --exclude-standard) <(cxx_files) || true; }

# Prints the commit at which this branch left origin/main. If the branch has no commits of its own, prints the commit
# 10 before HEAD, or nothing if the history is shorter than that.
base_commit() {
  local base
  base=$(git merge-base HEAD origin/main 2>/dev/null) || base=''
  if [[ -n $base && $base != $(git rev-parse HEAD) ]]; then
    echo "$base"
  else
    git rev-parse -q --verify HEAD~10 || true
  fi
}

# Reads C++ file names and prints the translation units through which clang-tidy can check them. A header is checked
# through its own .cc file, or else through the first .cc file that includes it.
translation_units() {
  local file
  while read -r file; do
    if [[ $file == *.cc ]]; then
      echo "$file"
    elif [[ -f ${file%.h}.cc ]]; then
      echo "${file%.h}.cc"
    else
      cxx_files | grep '\.cc$' | xargs -r grep -lF "#include \"${file#src/}\"" | head -n 1 || true
    fi
  done | sort -u
}

check_format() { cxx_files | xargs -r clang-format-22 --dry-run -Werror; }
check_layers() { python3 -B tests/layers/layers.py --self-check .; }
check_source_rules() { python3 -B tests/lint/source_rules.py --self-check .; }
check_folder_sizes() { python3 -B tests/lint/folder_sizes.py --self-check .; }
check_retired_terms() { python3 -B tests/lint/retired_terms.py --self-check .; }
check_doc_references() { python3 -B tests/lint/doc_references.py --self-check .; }
check_spelling() {
  git ls-files -- ':!LICENSE' ':!*package-lock.json' |
    xargs codespell --ignore-words-list=parley,inflight,upto,afterall,ines,te,cros,readby,nin,iif
}
check_shell() { git ls-files -- dev .ci/run '*.sh' 'packaging/debian/p*' | xargs shellcheck -S warning; }
check_python_format() { python_files | xargs -r black --quiet --check --diff; }
check_python() { git ls-files -- '*.py' | xargs flake8; }
check_python_types() { git ls-files -- '*.py' ':!tests' | xargs mypy --no-error-summary; }
check_proto() { proto/check.sh; }
# Use /usr/bin/python3, because another Python on the PATH could not import Debian's package python3-protobuf.
check_api_reference() { /usr/bin/python3 -B docs/tools/api_reference.py --check; }

# run_checks NAME…: runs check_NAME for every name, even after a failure, so that one run shows all problems.
run_checks() {
  local name code=0
  for name; do "check_$name" || { echo "$name: FAILED"; code=1; }; done
  return "$code"
}

lint_style() {
  run_checks format layers source_rules folder_sizes retired_terms doc_references spelling shell \
    python_format python python_types
}
lint_api() { run_checks proto api_reference; }
lint_web_app() {
  [[ -d web/node_modules ]] || (cd web && npm ci --no-audit --no-fund --loglevel=error) || return 1
  npm_run lint
}

# lint_clang_tidy all|changed: runs clang-tidy on all C++ files, or on those that differ from base_commit.
lint_clang_tidy() {
  local base='' units
  [[ $1 == all ]] || base=$(base_commit)
  units=$({ if [[ -n $base ]]; then changed_cxx_files "$base"; else cxx_files; fi; } | translation_units)
  [[ -n $units ]] || { echo 'clang-tidy: nothing changed'; return 0; }
  python3 -B tests/lint/clang_tidy_cache_test.py --quiet || return 1
  # Use the debug preset, because clang-tidy needs a compile command for each file. The other presets are unity builds,
  # which compile many files with one command.
  build_targets debug parley_generated_headers >/dev/null ||
    { echo 'clang-tidy: the generated headers could not be built'; return 1; }
  echo "clang-tidy: $(wc -l <<<"$units") files${base:+ changed since ${base:0:10}}"
  xargs python3 -B tests/lint/clang_tidy.py build/debug <<<"$units"
}

help_lint() {
  cat <<'END'
Usage: ./dev lint [--all | --tidy | --no-tidy]

Checks the formatting of C++ and Python, includes between layers, the sizes of functions, files and folders, retired
terms, references in the docs, spelling, the scripts, the web app, and the API definition with its generated reference.

Then runs clang-tidy on the files that have changed since this branch left origin/main. On a branch without commits of
its own, it runs on the files that the last 10 commits changed. A file that has passed is skipped until the file, its
headers, its compiler flags or clang-tidy's version or settings change. To check such files again, delete
~/.cache/parley/clang-tidy.

  --all      run clang-tidy on all files
  --tidy     run only clang-tidy
  --no-tidy  run everything except clang-tidy
END
}

dev_lint() {
  local clang_tidy_stage='clang-tidy | 9 | lint_clang_tidy'
  case "$*" in
    '') run_stages lint "$install_lint_stage" "${quick_lint_stages[@]}" "$clang_tidy_stage changed" ;;
    --all) run_stages lint "$install_lint_stage" "${quick_lint_stages[@]}" "$clang_tidy_stage all" ;;
    --tidy) run_stages tidy "$install_lint_stage" "$clang_tidy_stage changed" ;;
    --no-tidy) run_stages lint "$install_lint_stage" "${quick_lint_stages[@]}" ;;
    *) die 'usage: ./dev lint [--all | --tidy | --no-tidy]' ;;
  esac
}

help_format() {
  cat <<'END'
Usage: ./dev format

Formats the C++ files in place with clang-format, and the Python files with black. The settings are in .clang-format and
pyproject.toml. The Python files in tests/released are left unchanged.
END
}

dev_format() {
  [[ $# == 0 ]] || die './dev format takes no arguments'
  require_packages lint
  cxx_files | xargs -r clang-format-22 -i
  python_files | xargs -r black --quiet
}
