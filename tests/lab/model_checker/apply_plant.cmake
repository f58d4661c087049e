# Copies the file SOURCE, a path relative to ROOT, to the same path in FOLDER, and applies PATCH to the copy.
cmake_path(GET SOURCE PARENT_PATH source_folder)
file(MAKE_DIRECTORY ${FOLDER}/${source_folder})
file(COPY_FILE ${ROOT}/${SOURCE} ${FOLDER}/${SOURCE})

# This stops git from treating the copy as part of the repository that surrounds it.
cmake_path(GET FOLDER PARENT_PATH ceiling)
set(ENV{GIT_CEILING_DIRECTORIES} ${ceiling})
execute_process(COMMAND git apply -C1 --recount ${PATCH} WORKING_DIRECTORY ${FOLDER} RESULT_VARIABLE failed)
if(failed)
  file(REMOVE ${FOLDER}/${SOURCE})
  message(FATAL_ERROR "${PATCH} no longer applies to ${SOURCE}. Update the patch to match the changed code.")
endif()
