parley_library(parley_health
  SOURCES
    certificate_diagnosis.cc
    delivery_diagnosis.cc
    diagnosis.cc
    node_report.cc
    port_diagnosis.cc
    restart_check.cc
    task_diagnosis.cc
  DEPENDS parley_base fmt::fmt)

# A library of its own, so that the pure checks need neither TLS nor protobuf.
parley_library(parley_health_probe
  SOURCES node_probe.cc
  DEPENDS parley_health parley_http_client protobuf::libprotobuf)
