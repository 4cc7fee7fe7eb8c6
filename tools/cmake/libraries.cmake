# Finds the libraries. One error names every library that is missing or too old.

find_program(PKG_CONFIG_EXECUTABLE NAMES pkg-config pkgconf)

# Sets `found` to the library's version, or to nothing if the version is unknown.
function(hs_library_version package library header)
  set(found "")
  if(package STREQUAL mimalloc) # Debian's mimalloc has no file for pkg-config
    file(STRINGS "${header}" line REGEX "^#define MI_MALLOC_VERSION ")
    if(line MATCHES "VERSION +([0-9])([0-9])([0-9]+)")
      set(found ${CMAKE_MATCH_1}.${CMAKE_MATCH_2}.${CMAKE_MATCH_3})
    endif()
  elseif(PKG_CONFIG_EXECUTABLE)
    get_filename_component(directory "${library}" DIRECTORY)
    execute_process(
      COMMAND ${CMAKE_COMMAND} -E env "PKG_CONFIG_PATH=$ENV{PKG_CONFIG_PATH}:${directory}/pkgconfig"
              ${PKG_CONFIG_EXECUTABLE} --modversion ${package}
      OUTPUT_VARIABLE found OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
  endif()
  set(found "${found}" PARENT_SCOPE)
endfunction()

# Sets NAME_LIB to the library's path, or adds a line to `library_problems`.
function(hs_library name package oldest header)
  string(TOUPPER ${name} id)
  find_library(${id}_LIB ${name})
  find_path(${id}_INCLUDE ${header})
  set(problem "was not found")
  if(${id}_LIB AND ${id}_INCLUDE)
    hs_library_version(${package} "${${id}_LIB}" "${${id}_INCLUDE}/${header}")
    if(found STREQUAL "")
      message(STATUS "The version of ${package} is unknown; hearsay needs ${oldest} or later")
    endif()
    if(found STREQUAL "" OR found VERSION_GREATER_EQUAL oldest)
      include_directories(SYSTEM "${${id}_INCLUDE}")
      return()
    endif()
    set(problem "${found} is too old")
  endif()
  # The next run must search again, because the new version may be in another directory.
  unset(${id}_LIB CACHE)
  unset(${id}_INCLUDE CACHE)
  string(APPEND library_problems "  ${package} ${problem}: hearsay needs ${oldest} or later\n")
  set(library_problems "${library_problems}" PARENT_SCOPE)
endfunction()

set(library_problems "")
hs_library(uring liburing 2.3 liburing.h)
hs_library(ck ck 0.7.1 ck_ring.h)
hs_library(ssl libssl 3.0 openssl/ssl.h)
hs_library(crypto libcrypto 3.0 openssl/crypto.h)
hs_library(microhttpd libmicrohttpd 0.9.75 microhttpd.h)
if(NOT "HS_DISCOVERY" IN_LIST omitted)
  hs_library(ldns ldns 1.8 ldns/ldns.h)
  hs_library(curl libcurl 7.87 curl/curl.h)
  hs_library(jansson jansson 2.14 jansson.h)
endif()
if(NOT "HS_FAILOVER" IN_LIST omitted)
  hs_library(nftnl libnftnl 1.2.4 libnftnl/rule.h)
endif()
hs_library(mnl libmnl 1.0.4 libmnl/libmnl.h)
# Linking mimalloc replaces malloc in the whole process; sanitizers bring their own.
if(HS_SANITIZE)
  set(MIMALLOC_LIB "")
else()
  hs_library(mimalloc mimalloc 2.0 mimalloc.h)
endif()

if(library_problems)
  message(FATAL_ERROR "${library_problems}Install these libraries with their headers, or use the "
                      "binary archive. See docs/install.md.")
endif()
