parley_test(backup_format_test SOURCES format_test.cc DEPENDS parley_backup)
