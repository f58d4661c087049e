parley_library(parley_service
  SOURCES accounts.cc authorize.cc barrier_reads.cc call.cc cluster.cc convert.cc error_codec.cc messages.cc order_refusals.cc orders.cc
    password_check.cc password_pool.cc peer_calls.cc refusals.cc send_many.cc service.cc session_use.cc sessions.cc
    status_ticker.cc stream.cc watch.cc admins.cc formats.cc links.cc new_password.cc origin.cc
    changes.cc people.cc rooms.cc files.cc chunks.cc file_links.cc media_types.cc event_views.cc read_throttle.cc
  DEPENDS parley_node parley_chat parley_proto PkgConfig::sodium ${zxcvbn_library})
