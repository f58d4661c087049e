parley_library(parley_http_client
  SOURCES exchange.cc get.cc
  DEPENDS parley_base parley_tls Boost::headers fmt::fmt)
# These must match the gateway's definitions, because parleyd links both users of Boost.Beast.
target_compile_definitions(parley_http_client PRIVATE BOOST_ASIO_NO_DEPRECATED)
