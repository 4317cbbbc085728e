# Compiles the files of console/ into the program: routes/console.cc includes this header.
set(page_header ${CMAKE_CURRENT_BINARY_DIR}/generated/http/console_files.h)
set(page_files "")
file(GLOB_RECURSE files CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/console/*)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${files})
foreach(file IN LISTS files)
  file(READ ${file} text)
  get_filename_component(name ${file} NAME)
  string(APPEND page_files "    {\"${name}\", R\"page(${text})page\"},\n")
endforeach()
file(WRITE ${page_header}.new "inline constexpr PageFile kPageFiles[] = {\n${page_files}};\n")
file(COPY_FILE ${page_header}.new ${page_header} ONLY_IF_DIFFERENT)
include_directories(${CMAKE_CURRENT_BINARY_DIR}/generated)

distkv_module(http TEST_DEPS memory_cluster sim os node
  PUBLIC caller.h context.h fields.h guards.h problem.h route.h schemas.h server.h routes/planet.h)
