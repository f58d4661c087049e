parley_test(base_test
  SOURCES
    address_test.cc ascii_case_test.cc ascii_test.cc base64_test.cc bounded_queue_test.cc closest_name_test.cc
    crc32c_test.cc ensure_test.cc host_resolver_test.cc interruptible_sleep_test.cc listen_address_test.cc
    normalize_text_test.cc parker_test.cc parse_decimal_test.cc request_id_test.cc shell_quoting_test.cc
    temporary_folder_test.cc terminal_escaping_test.cc time_zone_test.cc trim_and_split_test.cc utf8_test.cc
    web_address_test.cc
  DEPENDS parley_base parley_base64 parley_time_zone)
