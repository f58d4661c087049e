add_library(chat_world STATIC chat_world.cc fault_vfs.cc script.cc)
target_link_libraries(chat_world PUBLIC parley_chat parley_options GTest::gtest GTest::gmock)
target_include_directories(chat_world PUBLIC ${PROJECT_SOURCE_DIR})

parley_test(chat_test
  SOURCES accounts_test.cc budget_test.cc durability_test.cc events_test.cc messages_test.cc model_test.cc retry_test.cc
    session_model_test.cc sweep_test.cc text_test.cc access_test.cc rooms_model_test.cc rooms_test.cc files_test.cc
    search_test.cc unread_counter_test.cc file_deletion_test.cc membership_test.cc
  DEPENDS chat_world rapidcheck)
parley_test(chat_state_test
  SOURCES checked_disk_test.cc rows_behind_test.cc state_copy_test.cc state_hash_test.cc state_inspection_test.cc
  DEPENDS chat_world)
# The SQL cost tests extract the SQL statements from the source code.
set_property(SOURCE budget_test.cc APPEND PROPERTY COMPILE_DEFINITIONS "PARLEY_SOURCES=\"${PROJECT_SOURCE_DIR}/src\"")
set_property(SOURCE search_test.cc APPEND PROPERTY COMPILE_DEFINITIONS
  "PARLEY_SEARCH_WORDS=\"${CMAKE_CURRENT_SOURCE_DIR}/search_words.tsv\"")
