# Libraries that tls_suite loads into the programs with LD_PRELOAD.
parley_preload(exit_preload DEPENDS OpenSSL::Crypto)
parley_preload(stalled_unlink_preload)
