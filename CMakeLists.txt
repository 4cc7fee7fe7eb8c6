cmake_minimum_required(VERSION 3.25)
project(hearsay VERSION 1.2.1 LANGUAGES C)

set(CMAKE_C_STANDARD 11)
set(CMAKE_C_STANDARD_REQUIRED ON)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
set(HS_SANITIZE "" CACHE STRING "address,undefined | thread | empty")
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
endif()
if(HS_FUZZ) # the rooms report their coverage to the fuzzer; only its targets have its main()
  add_compile_options(-fsanitize=fuzzer-no-link)
endif()
if(HS_COVERAGE)
  add_compile_options(-fprofile-instr-generate -fcoverage-mapping)
  add_link_options(-fprofile-instr-generate)
endif()

find_library(URING_LIB uring REQUIRED)
find_library(CK_LIB ck REQUIRED)
find_library(SSL_LIB ssl REQUIRED)
find_library(CRYPTO_LIB crypto REQUIRED)
find_library(MICROHTTPD_LIB microhttpd REQUIRED)
find_library(NFTNL_LIB nftnl REQUIRED)
find_library(MNL_LIB mnl REQUIRED)
# Linking mimalloc replaces malloc in the whole process; sanitizers bring their own.
if(HS_SANITIZE)
  set(MIMALLOC_LIB "")
else()
  find_library(MIMALLOC_LIB mimalloc REQUIRED)
endif()

# A room is one static library of all C files in src/ROOM. That directory is
# private to it, its door is include/hearsay/ROOM.h, and it may use the rooms
# named here, no others: tools/lint/rooms.py reads these lines and holds every
# #include to them, so this is the only table.
function(hs_room name)
  cmake_parse_arguments(R "" "" "USES;LIBS" ${ARGN})
  file(GLOB sources CONFIGURE_DEPENDS src/${name}/*.c)
  add_library(hs_${name} STATIC ${sources})
  target_include_directories(hs_${name} PUBLIC include PRIVATE src/${name})
  foreach(used ${R_USES})
    target_link_libraries(hs_${name} PUBLIC hs_${used})
  endforeach()
  target_link_libraries(hs_${name} PUBLIC ${R_LIBS})
endfunction()

hs_room(base LIBS ${MIMALLOC_LIB})
hs_room(wire)
hs_room(resp)
hs_room(topo USES base wire)
hs_room(parse USES base wire)
hs_room(core USES base wire topo parse)
hs_room(sim USES base wire topo parse core)
hs_room(lease USES base wire)
hs_room(guard USES base wire topo lease)
hs_room(page USES base wire topo)
hs_room(ring USES base LIBS ${CK_LIB})
hs_room(save USES base ring)
hs_room(ledger USES base wire lease ring save)
hs_room(channel USES base wire resp lease LIBS ${CRYPTO_LIB})
hs_room(conf USES base wire resp LIBS ${CRYPTO_LIB})
hs_room(store USES base wire topo ring resp)
hs_room(tls USES base ring conf LIBS ${SSL_LIB} ${CRYPTO_LIB})
hs_room(net USES base wire parse ring tls LIBS ${URING_LIB})
hs_room(transport USES base resp tls net)
hs_room(owner USES base wire topo parse core ring conf store tls net)
hs_room(watch USES base wire topo core ring conf tls owner)
hs_room(client USES base resp LIBS ${SSL_LIB} ${CRYPTO_LIB})
hs_room(monitor USES base wire topo core resp ring save conf store tls net transport owner watch)
hs_room(agent USES base wire topo resp lease ring save ledger channel conf tls transport owner watch
        LIBS ${NFTNL_LIB} ${MNL_LIB})
hs_room(probe USES base wire topo core resp lease guard ring save ledger channel conf store tls net
        transport owner watch monitor)
hs_room(admin USES base wire topo core resp lease guard ring channel conf tls net owner watch
        monitor probe LIBS ${CRYPTO_LIB})
hs_room(metrics USES base wire topo core ring conf tls net owner watch monitor agent probe admin
        page LIBS ${MICROHTTPD_LIB})

# The page's sources become part of the program: a change in one of them compiles this again.
file(GLOB page_files CONFIGURE_DEPENDS src/page/web/*)
set_source_files_properties(src/page/files.c PROPERTIES OBJECT_DEPENDS "${page_files}")

find_package(Threads REQUIRED)
file(GLOB daemon_sources CONFIGURE_DEPENDS src/daemon/*.c)
add_executable(hearsayd ${daemon_sources})
target_include_directories(hearsayd PRIVATE src/daemon)
target_link_libraries(hearsayd PRIVATE hs_metrics hs_admin hs_owner hs_net hs_store hs_conf hs_core
                                       hs_client Threads::Threads)

# A heartbeat passes through these rooms after a sleep, when none of their code is in a cache. In
# hearsayd they are optimised as one, which makes that way shorter. The archives keep their plain
# code, too, for all other programs: a hundred such links would take too long.
if(CMAKE_C_COMPILER_ID STREQUAL GNU AND NOT CMAKE_BUILD_TYPE STREQUAL Debug AND NOT HS_SANITIZE)
  foreach(room base wire parse core ring net owner)
    target_compile_options(hs_${room} PRIVATE -flto -ffat-lto-objects -fno-plt)
  endforeach()
  target_link_options(hearsayd PRIVATE -flto=auto)
  add_link_options(-fno-lto)
endif()

file(GLOB ctl_sources CONFIGURE_DEPENDS tools/hearsayctl/*.c)
add_executable(hearsayctl ${ctl_sources})
target_link_libraries(hearsayctl PRIVATE hs_client hs_store)

file(GLOB decode_sources CONFIGURE_DEPENDS tools/decode/*.c)
add_executable(hearsay-decode ${decode_sources})
target_link_libraries(hearsay-decode PRIVATE hs_wire hs_resp)

file(GLOB sim_sources CONFIGURE_DEPENDS tools/sim/*.c)
add_executable(hearsay-sim ${sim_sources})
target_link_libraries(hearsay-sim PRIVATE hs_sim hs_page hs_resp)

# These two generate reference pages for `tools/dev docs`.
add_executable(metrics-page tools/metrics-page/metrics-page.c)
target_link_libraries(metrics-page PRIVATE hs_metrics)
add_executable(config-page tools/config-page/config-page.c)
target_link_libraries(config-page PRIVATE hs_conf)

# The load tool, and bench/micro/bench_ROOM.c: one program for each, built by
# default so that none is forgotten when a door changes.
file(GLOB bench_sources CONFIGURE_DEPENDS bench/*.c)
list(REMOVE_ITEM bench_sources ${CMAKE_SOURCE_DIR}/bench/main.c)
add_library(hs_bench STATIC ${bench_sources}) # no room: apart for its own tests
target_include_directories(hs_bench PUBLIC bench)
target_link_libraries(hs_bench PUBLIC hs_wire hs_base hs_resp hs_client m Threads::Threads)
add_executable(hearsay-bench bench/main.c)
target_link_libraries(hearsay-bench PRIVATE hs_bench hs_wire hs_base hs_resp hs_client)
file(GLOB micro_helpers CONFIGURE_DEPENDS bench/micro/[!b]*.c)
file(GLOB micro_benches CONFIGURE_DEPENDS bench/micro/bench_*.c)
set(micro_room_framer net) # a part of that room, reached through its private header
if(HS_SANITIZE) # they would measure the sanitizer
  set(micro_benches "")
endif()
foreach(path ${micro_benches})
  get_filename_component(name ${path} NAME_WE)
  string(REGEX REPLACE "^bench_" "" room ${name})
  if(DEFINED micro_room_${room})
    set(room ${micro_room_${room}})
  endif()
  add_executable(${name} ${path} ${micro_helpers})
  target_include_directories(${name} PRIVATE include src/${room})
  target_link_libraries(${name} PRIVATE hs_${room} hs_wire Threads::Threads)
endforeach()

include(deploy/install.cmake)

if(BUILD_TESTING)
  enable_testing()
  include(tests/tests.cmake)
endif()
