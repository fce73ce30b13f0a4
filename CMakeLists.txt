# The native engine and the launcher, three ways:
#   through cmake-js (npm run build)       the Node addon mete_engine.node, the program mete_launcher (Linux)
#   -DMETE_NATIVE_TESTS=ON                 the C++ tests, without Node
#   -DMETE_FUZZ=ON (clang only)            one libFuzzer program per file of native/fuzz
# together with -DMETE_SANITIZE=address,undefined and -DMETE_WERROR=ON where wanted.
# Floating point is strict everywhere: the engine must agree with its TypeScript twin bit for bit.
cmake_minimum_required(VERSION 4.4)
project(mete_engine LANGUAGES CXX)

include(CheckCXXSourceCompiles)

option(METE_NATIVE_TESTS "Build the C++ tests (needs GoogleTest)" OFF)
option(METE_FUZZ "Build the libFuzzer programs (needs clang)" OFF)
option(METE_WERROR "Warnings are errors" OFF)
set(METE_SANITIZE "" CACHE STRING "Sanitizers, for example address,undefined")

if(NOT CMAKE_BUILD_TYPE AND NOT CMAKE_CONFIGURATION_TYPES)
  set(CMAKE_BUILD_TYPE Release)
endif()
set(CMAKE_CXX_STANDARD 23)
# No source is a module, and scanning for them would run the preprocessor twice.
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)

if(MSVC)
  add_compile_options(/W4 /fp:precise /EHsc /utf-8)
  add_compile_options($<$<BOOL:${METE_WERROR}>:/WX>)
else()
  string(REPLACE "-O2" "-O3" CMAKE_CXX_FLAGS_RELEASE "${CMAKE_CXX_FLAGS_RELEASE}")
  add_compile_options(-Wall -Wextra -ffp-contract=off -fno-fast-math -fvisibility=hidden)
  add_compile_options($<$<BOOL:${METE_WERROR}>:-Werror>)
endif()
if(METE_SANITIZE)
  # Assertions stay on under sanitizers, those of the standard library as well, and reports name lines.
  string(REPLACE "-DNDEBUG" "" CMAKE_CXX_FLAGS_RELEASE "${CMAKE_CXX_FLAGS_RELEASE}")
  add_compile_options(-fsanitize=${METE_SANITIZE} -fno-omit-frame-pointer -fno-sanitize-recover=all -g -O1)
  add_compile_definitions(_GLIBCXX_ASSERTIONS)
  add_link_options(-fsanitize=${METE_SANITIZE})
endif()

set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS native/sources.txt package.json)
file(STRINGS native/sources.txt METE_SOURCES REGEX "^native/.*\\.cc$")
set(METE_CORE_SOURCES ${METE_SOURCES})
list(FILTER METE_CORE_SOURCES INCLUDE REGEX "^native/core/")
set(METE_BINDING_SOURCES ${METE_SOURCES})
list(FILTER METE_BINDING_SOURCES INCLUDE REGEX "^native/binding/")
set(METE_LAUNCHER_SOURCES ${METE_SOURCES})
list(FILTER METE_LAUNCHER_SOURCES INCLUDE REGEX "^native/launcher/")
if(NOT CMAKE_SYSTEM_NAME STREQUAL "Linux")
  set(METE_LAUNCHER_SOURCES "")
endif()
file(READ package.json METE_MANIFEST)
string(REGEX MATCH "\"version\": *\"([^\"]+)\"" METE_VERSION_LINE "${METE_MANIFEST}")
set(METE_VERSION "${CMAKE_MATCH_1}")

# Compiles the core into a target; headers are named from native/ ("core/mix32.h").
function(mete_use_core target)
  target_sources(${target} PRIVATE ${METE_CORE_SOURCES})
  target_include_directories(${target} PRIVATE ${PROJECT_SOURCE_DIR}/native)
endfunction()

# Compiles the launcher into a target, but for its main function.
function(mete_use_launcher target)
  set(sources ${METE_LAUNCHER_SOURCES})
  list(FILTER sources EXCLUDE REGEX "/main\\.cc$")
  target_sources(${target} PRIVATE ${sources})
endfunction()

# Compiles all sources of a target as one file, because the standard library is most of the time of each. So names in
# anonymous namespaces must be unique. Not with METE_WERROR, whose build finds missing includes.
function(mete_build_as_unit target)
  if(NOT METE_WERROR)
    set_target_properties(${target} PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 0)
  endif()
endfunction()

if(CMAKE_JS_INC)
  add_library(mete_engine SHARED ${METE_BINDING_SOURCES} ${CMAKE_JS_SRC})
  mete_use_core(mete_engine)
  mete_build_as_unit(mete_engine)
  execute_process(
    COMMAND node -p "require('node-addon-api').include_dir"
    WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}
    OUTPUT_VARIABLE METE_NODE_ADDON_API
    OUTPUT_STRIP_TRAILING_WHITESPACE
    COMMAND_ERROR_IS_FATAL ANY)
  get_filename_component(METE_NODE_ADDON_API "${METE_NODE_ADDON_API}" ABSOLUTE BASE_DIR ${PROJECT_SOURCE_DIR})
  target_include_directories(mete_engine SYSTEM PRIVATE ${CMAKE_JS_INC} ${METE_NODE_ADDON_API})
  target_compile_definitions(
    mete_engine PRIVATE NAPI_VERSION=8 NODE_ADDON_API_DISABLE_DEPRECATED NAPI_CPP_EXCEPTIONS
                        METE_VERSION="${METE_VERSION}")
  target_link_libraries(mete_engine PRIVATE ${CMAKE_JS_LIB})
  set_target_properties(mete_engine PROPERTIES PREFIX "" SUFFIX ".node")
  if(MSVC AND CMAKE_JS_NODELIB_DEF AND CMAKE_JS_NODELIB_TARGET)
    execute_process(
      COMMAND ${CMAKE_AR} /def:${CMAKE_JS_NODELIB_DEF} /out:${CMAKE_JS_NODELIB_TARGET} ${CMAKE_STATIC_LINKER_FLAGS})
  endif()
  if(METE_LAUNCHER_SOURCES)
    add_executable(mete_launcher ${METE_LAUNCHER_SOURCES})
    mete_build_as_unit(mete_launcher)
    target_include_directories(mete_launcher PRIVATE ${PROJECT_SOURCE_DIR}/native)
    target_compile_definitions(mete_launcher PRIVATE METE_VERSION="${METE_VERSION}")
    set_target_properties(mete_launcher PROPERTIES RUNTIME_OUTPUT_DIRECTORY "${CMAKE_LIBRARY_OUTPUT_DIRECTORY}")
    # It stays in memory on every agent: without shared libraries it takes a third.
    set(CMAKE_REQUIRED_LINK_OPTIONS -static)
    check_cxx_source_compiles("int main() { return 0; }" METE_LINKS_STATICALLY)
    if(METE_LINKS_STATICALLY AND NOT METE_SANITIZE)
      target_link_options(mete_launcher PRIVATE -static -s -Wl,--gc-sections)
    endif()
  endif()
elseif(NOT METE_NATIVE_TESTS AND NOT METE_FUZZ)
  message(FATAL_ERROR "Nothing to build: run this through cmake-js, or set METE_NATIVE_TESTS or METE_FUZZ")
endif()

if(METE_NATIVE_TESTS)
  find_package(GTest)
  if(GTest_FOUND)
    enable_testing()
    file(GLOB METE_TEST_SOURCES CONFIGURE_DEPENDS native/test/*.cc)
    if(NOT METE_LAUNCHER_SOURCES)
      list(FILTER METE_TEST_SOURCES EXCLUDE REGEX "/launcher_[^/]*$")
    endif()
    add_executable(mete_native_tests ${METE_TEST_SOURCES})
    mete_use_core(mete_native_tests)
    mete_use_launcher(mete_native_tests)
    target_compile_definitions(mete_native_tests PRIVATE METE_TEST_DATA="${PROJECT_SOURCE_DIR}/native/test/data")
    # GCC inlines the vector loops into tests with short arrays, and warns of iterations that never run.
    target_compile_options(mete_native_tests PRIVATE $<$<CXX_COMPILER_ID:GNU>:-Wno-array-bounds>)
    target_link_libraries(mete_native_tests PRIVATE GTest::gtest_main)
    add_test(NAME mete_native_tests COMMAND mete_native_tests)
  else()
    message(WARNING "GoogleTest not found: the C++ tests are not built (Debian: apt-get install libgtest-dev)")
  endif()
endif()

if(METE_FUZZ)
  file(GLOB METE_FUZZ_SOURCES CONFIGURE_DEPENDS native/fuzz/*.cc)
  if(NOT METE_LAUNCHER_SOURCES)
    list(FILTER METE_FUZZ_SOURCES EXCLUDE REGEX "/launcher_[^/]*$")
  endif()
  foreach(source ${METE_FUZZ_SOURCES})
    get_filename_component(name ${source} NAME_WE)
    add_executable(fuzz_${name} ${source})
    mete_use_core(fuzz_${name})
    mete_use_launcher(fuzz_${name})
    target_compile_options(fuzz_${name} PRIVATE -fsanitize=fuzzer)
    target_link_options(fuzz_${name} PRIVATE -fsanitize=fuzzer)
  endforeach()
endif()
