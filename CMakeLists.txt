cmake_minimum_required(VERSION 3.25)
project(hearsay VERSION 2.0.0 LANGUAGES C)

set(CMAKE_C_STANDARD 11)
set(CMAKE_C_STANDARD_REQUIRED ON)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
set(HS_SANITIZE "" CACHE STRING "address,undefined | thread | memory | empty")
option(BUILD_TESTING "build the tests (needs Check and Python 3)" ON)
option(HS_WERROR "treat compiler warnings as errors" OFF)
option(HS_FUZZ "build the libFuzzer targets (clang only)" OFF)
option(HS_COVERAGE "instrument for coverage (clang only)" OFF)
if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE RelWithDebInfo)
endif()

add_compile_definitions(_GNU_SOURCE HS_VERSION="${PROJECT_VERSION}")
add_compile_options(-Wall -Wextra -Wpedantic -Wshadow -Wconversion -Wstrict-prototypes
                    -Wmissing-prototypes -Wundef -Wvla -fno-omit-frame-pointer)
if(HS_WERROR)
  add_compile_options(-Werror)
endif()
if(HS_SANITIZE)
  add_compile_definitions(HS_SANITIZE)
  add_compile_options(-fsanitize=${HS_SANITIZE} -fno-sanitize-recover=all)
  add_link_options(-fsanitize=${HS_SANITIZE})
  if(HS_SANITIZE STREQUAL thread)
    add_compile_definitions(HS_SANITIZE_THREAD)
  endif()
endif()
if(HS_FUZZ) # the modules report their coverage to the fuzzer; only its targets have its main()
  add_compile_options(-fsanitize=fuzzer-no-link)
endif()
if(HS_COVERAGE)
  add_compile_options(-fprofile-instr-generate -fcoverage-mapping)
  add_link_options(-fprofile-instr-generate)
endif()

# The one list of plug-ins (include/hearsay/plugin.h). Each is a folder of src, and has an option:
# HS_FAILOVER and HS_DISCOVERY.
foreach(plugin failover discovery)
  string(TOUPPER HS_${plugin} option)
  option(${option} "build the ${plugin} plug-in" ON)
  if(${option})
    list(APPEND plugins ${plugin})
  else()
    list(APPEND omitted ${option})
  endif()
endforeach()

include(tools/cmake/libraries.cmake)

# A module is one static library of all C files under src/PATH, or under its FOLDER.
# Its name is the last part of PATH.
# Its public headers are include/hearsay/NAME.h, or those after HEADERS. It may use only the
# modules after USES. The linters read these lines (tools/lint/layout.py) and check every #include
# against them. The module FOLDER/plugin has the name FOLDER.
function(hs_module path)
  cmake_parse_arguments(M "" FOLDER "HEADERS;USES;LIBS" ${ARGN})
  string(REGEX REPLACE "/plugin$" "" name ${path})
  get_filename_component(name ${name} NAME)
  if(NOT M_FOLDER)
    set(M_FOLDER src/${path})
  endif()
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${M_FOLDER}/*.c)
  add_library(hs_${name} STATIC ${sources})
  target_include_directories(hs_${name} PUBLIC include ${plugin_headers} PRIVATE ${M_FOLDER})
  foreach(used ${M_USES})
    target_link_libraries(hs_${name} PUBLIC hs_${used})
  endforeach()
  target_link_libraries(hs_${name} PUBLIC ${M_LIBS})
  set(path_of_${name} ${path} PARENT_SCOPE)
  set(folder_of_${name} ${M_FOLDER} PARENT_SCOPE)
  set(modules ${modules} ${name} PARENT_SCOPE)
endfunction()

hs_module(base HEADERS base boot buffer deadline descriptors dial file growth handshake_order job
          json lookup retry saved_file tcp_sample text_file thread_load url_limit
          LIBS ${MIMALLOC_LIB})
hs_module(sync HEADERS sync renderer USES base LIBS ${CK_LIB})
hs_module(format/wire HEADERS wire wire_layout wire_read wire_write wire_mesh wire_tree
          wire_hash wire_marks wire_ask wire_checkpoint linger USES base)
hs_module(format/resp)
hs_module(format/topo HEADERS topo own_standing self_report topo_oddities node_line tags
          USES base wire)
hs_module(services/definitions HEADERS definitions services offer deltas USES base wire)
hs_module(services/catalog HEADERS catalog selection USES base topo definitions)
hs_module(services/registry USES base sync definitions)
hs_module(host HEADERS host cpu_limit USES base wire topo LIBS ${MNL_LIB})
hs_module(conf HEADERS conf explain omitted workload USES base wire resp topo definitions
          LIBS ${CRYPTO_LIB})
hs_module(tls HEADERS tls keyring USES base sync wire resp conf LIBS ${SSL_LIB} ${CRYPTO_LIB})
hs_module(client HEADERS client transport session server_text USES base wire resp topo tls
          LIBS ${SSL_LIB} ${CRYPTO_LIB})
hs_module(gossip/prefilter USES base wire)
hs_module(gossip/core HEADERS core core_action core_cmd core_event core_asks core_checkpoint
          core_diagnosis core_load
          USES base wire topo definitions prefilter)
hs_module(gossip/fetcher USES base wire topo definitions catalog core)
hs_module(gossip/topo_builder USES base wire topo definitions catalog core fetcher)
hs_module(gossip/asks HEADERS asks counts USES base wire core)
hs_module(gossip/published USES base sync topo catalog conf core)
hs_module(gossip/store USES base sync wire resp topo)
hs_module(gossip/link_facts USES base wire topo)
hs_module(gossip/reactor HEADERS reactor reactor_in reactor_out delivery
          USES base sync wire tls prefilter link_facts LIBS ${URING_LIB})
hs_module(gossip/owner USES base sync wire topo conf tls prefilter core fetcher topo_builder asks
          published store link_facts reactor)
hs_module(status/health HEADERS health monitored problems USES base wire topo catalog conf)
hs_module(status/events HEADERS events conditions
          USES base sync wire topo catalog conf tls published link_facts health)
hs_module(status/report HEADERS status USES base sync topo conf tls published link_facts health events)
hs_module(api/dashboard HEADERS dashboard dashboard_view USES base wire topo definitions catalog
          link_facts health)
hs_module(api/commands HEADERS commands call USES base sync wire resp topo catalog conf tls core
          asks published link_facts reactor owner events health report LIBS ${CRYPTO_LIB})
hs_module(api/http HEADERS http metrics USES base sync wire topo catalog conf tls core published
          link_facts reactor owner events health report dashboard commands
          LIBS ${MICROHTTPD_LIB})
hs_module(plugin HEADERS plugin server USES commands http)
hs_module(sim FOLDER tools/sim/lib
          USES base wire topo definitions catalog prefilter core fetcher topo_builder asks)

# A plug-in keeps its public headers in its own folder, where the server cannot find them. Only the
# generated plugin_list.c names the plug-ins.
add_library(plugin_list OBJECT ${CMAKE_BINARY_DIR}/plugin_list.c)
target_link_libraries(plugin_list PUBLIC hs_plugin)
foreach(plugin ${plugins})
  set(plugin_headers src/${plugin}/include)
  include(src/${plugin}/modules.cmake)
  target_link_libraries(plugin_list PRIVATE hs_${plugin})
  string(APPEND plugin_includes "#include \"hearsay/${plugin}.h\"\n")
  string(APPEND plugin_items "&hs_${plugin}_plugin, ")
endforeach()
foreach(option ${omitted})
  string(APPEND omitted_items "\"${option}\", ")
endforeach()
configure_file(src/plugin/plugin_list.c.in plugin_list.c @ONLY)

# The dashboard's sources become part of the program, so a change to them recompiles files.c.
file(GLOB web_files CONFIGURE_DEPENDS src/api/dashboard/web/*)
set_source_files_properties(src/api/dashboard/files.c PROPERTIES OBJECT_DEPENDS "${web_files}")

find_package(Threads REQUIRED)
file(GLOB_RECURSE daemon_sources CONFIGURE_DEPENDS src/daemon/*.c)
add_executable(hearsayd ${daemon_sources})
target_include_directories(hearsayd PRIVATE src/daemon)
target_link_libraries(hearsayd PRIVATE hs_http hs_commands hs_owner hs_reactor hs_store hs_conf hs_core
                                       hs_client hs_host plugin_list Threads::Threads)

# A heartbeat passes through these modules after a sleep, when none of their code is in a cache.
# In hearsayd they are optimised as one, which makes that way shorter. The archives keep their plain
# code, too, for all other programs: a hundred such links would take too long.
if(CMAKE_C_COMPILER_ID STREQUAL GNU AND NOT CMAKE_BUILD_TYPE STREQUAL Debug AND NOT HS_SANITIZE)
  foreach(module base sync wire prefilter core fetcher topo_builder published reactor owner)
    target_compile_options(hs_${module} PRIVATE -flto -ffat-lto-objects -fno-plt)
  endforeach()
  target_link_options(hearsayd PRIVATE -flto=auto)
  add_link_options(-fno-lto)
endif()

# tools/dev compiles sanitized builds without optimisation, which takes a quarter of the time. Under
# AddressSanitizer CI's tests spend their time in these modules, so optimising them pays.
if(HS_SANITIZE MATCHES address AND NOT HS_FUZZ)
  foreach(module base wire resp topo definitions catalog prefilter core)
    target_compile_options(hs_${module} PRIVATE -O1)
  endforeach()
endif()

file(GLOB ctl_sources CONFIGURE_DEPENDS tools/hearsayctl/*.c)
add_executable(hearsayctl ${ctl_sources})
target_link_libraries(hearsayctl PRIVATE hs_tls hs_conf hs_client hs_events hs_health)

file(GLOB decode_sources CONFIGURE_DEPENDS tools/decode/*.c)
add_executable(hearsay-decode ${decode_sources})
target_link_libraries(hearsay-decode PRIVATE hs_base hs_wire hs_resp)

file(GLOB sim_sources CONFIGURE_DEPENDS tools/sim/*.c)
add_executable(hearsay-sim ${sim_sources})
target_link_libraries(hearsay-sim PRIVATE hs_sim hs_dashboard hs_resp)

# These two generate reference pages for `tools/dev docs`.
add_executable(metrics-page tools/metrics-page/metrics-page.c)
target_link_libraries(metrics-page PRIVATE hs_plugin plugin_list)
add_executable(config-page tools/config-page/config-page.c)
target_link_libraries(config-page PRIVATE hs_conf)

# The load tool, and bench/micro/bench_MODULE.c: one program for each, built by
# default so that none is forgotten when a public header changes.
file(GLOB bench_sources CONFIGURE_DEPENDS bench/*/*.c)
list(FILTER bench_sources EXCLUDE REGEX "/micro/[^/]*$")
add_library(hs_bench STATIC ${bench_sources}) # a library, so that unit tests can link it
target_include_directories(hs_bench PUBLIC bench)
target_link_libraries(hs_bench PUBLIC hs_wire hs_base hs_resp hs_topo hs_definitions hs_tls hs_client
                                      resolv m Threads::Threads)
add_executable(hearsay-bench bench/main.c)
target_link_libraries(hearsay-bench PRIVATE hs_bench hs_wire hs_base hs_resp hs_topo hs_tls
                                            hs_client)
file(GLOB micro_helpers CONFIGURE_DEPENDS bench/micro/[!b]*.c)
file(GLOB micro_benches CONFIGURE_DEPENDS bench/micro/bench_*.c)
set(micro_module_framer reactor) # a part of that module, reached through its private header
set(micro_module_ring sync)
set(micro_module_floor tls) # for OpenSSL
if(HS_SANITIZE) # they would measure the sanitizer
  set(micro_benches "")
endif()
foreach(path ${micro_benches})
  get_filename_component(name ${path} NAME_WE)
  string(REGEX REPLACE "^bench_" "" module ${name})
  if(DEFINED micro_module_${module})
    set(module ${micro_module_${module}})
  endif()
  add_executable(${name} ${path} ${micro_helpers})
  target_include_directories(${name} PRIVATE include src/${path_of_${module}})
  target_link_libraries(${name} PRIVATE hs_${module} hs_wire Threads::Threads)
endforeach()

# Every build asks Git for the version, which only the installed programs link.
set(programs hearsayd hearsayctl hearsay-bench hearsay-sim hearsay-decode)
set(version ${CMAKE_BINARY_DIR}/version)
add_custom_target(describe BYPRODUCTS ${version}.c ${version}.txt VERBATIM
                  COMMAND ${CMAKE_COMMAND} -DSOURCE=${CMAKE_SOURCE_DIR} -DRELEASE=${PROJECT_VERSION}
                          -DOUTPUT=${CMAKE_BINARY_DIR}
                          -P ${CMAKE_SOURCE_DIR}/tools/version/describe.cmake)
add_library(build_version OBJECT ${version}.c)
add_dependencies(build_version describe)
foreach(program ${programs})
  target_link_libraries(${program} PRIVATE build_version)
endforeach()

include(deploy/install.cmake)

if(BUILD_TESTING)
  enable_testing()
  include(tests/tests.cmake)
endif()
