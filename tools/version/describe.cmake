# cmake -DSOURCE=DIR -DRELEASE=X.Y.Z -DOUTPUT=DIR -P describe.cmake
#
# Writes the version of the source tree to OUTPUT/version.txt and OUTPUT/version.c. A file keeps its
# time while the version stays the same.
#
# A build is the release if its tree equals the tree of the commit that set the version. Tags play
# no part.
#
#   The release                    X.Y.Z
#   A candidate (candidate.txt)    X.Y.Z-rc.N, which replaces X.Y.Z in the rows below. The Debian
#                                  package has X.Y.Z~rc.N.
#   Three commits later            X.Y.Z+3.g0a1b2c3d
#   With uncommitted changes       X.Y.Z+3.g0a1b2c3d.dirty
#   Shallow clone or git archive   X.Y.Z for the release commit, and otherwise X.Y.Z+g0a1b2c3d.
#                                  Changes to an archive are not detected.
#   Any other copy without Git     X.Y.Z+unknown

function(git result)
  execute_process(COMMAND git --no-optional-locks -C ${SOURCE} ${ARGN} RESULT_VARIABLE status
                  OUTPUT_VARIABLE output OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
  if(NOT status EQUAL 0)
    set(output "")
  endif()
  set(${result} "${output}" PARENT_SCOPE)
endfunction()

# From the first candidate until the release, builds are named after the newest candidate.
set(name ${RELEASE})
set(bump_search "-Sproject(hearsay VERSION ${RELEASE} " -- CMakeLists.txt)
if(EXISTS ${SOURCE}/tools/version/candidate.txt)
  file(STRINGS ${SOURCE}/tools/version/candidate.txt name)
  set(bump_search -- tools/version/candidate.txt)
endif()

# Without history, only the subject that `tools/dev release` gives its commit proves a release.
# COMMIT is "HASH SUBJECT".
function(describe_commit commit)
  string(SUBSTRING "${commit}" 0 8 hash)
  if(commit MATCHES "^[0-9a-f]+ Release ${name}$")
    set(suffix "" PARENT_SCOPE)
  else()
    set(suffix "+g${hash}" PARENT_SCOPE)
  endif()
endfunction()

function(describe_clone head)
  string(SUBSTRING "${head}" 0 8 hash)
  git(bump log -1 --format=%H --no-show-signature ${bump_search})
  # The oldest commit of a shallow clone seems to add every line.
  git(before_bump rev-parse --verify "${bump}^")
  if(bump AND before_bump)
    git(released_tree rev-parse "${bump}^{tree}")
    git(tree rev-parse "HEAD^{tree}")
    git(distance rev-list --count ${bump}..HEAD)
    set(suffix "+${distance}.g${hash}")
    if(tree STREQUAL released_tree)
      set(suffix "")
    endif()
  else()
    describe_commit("${head}")
  endif()

  # The build finds new source files by itself. Other untracked files do not affect the programs.
  git(changed status --porcelain --untracked-files=no)
  git(added ls-files --others --exclude-standard -- src include bench/*.c tools/*.c)
  if(NOT "${changed}${added}" STREQUAL "")
    if(suffix STREQUAL "")
      set(suffix "+0.g${hash}")
    endif()
    string(APPEND suffix .dirty)
  endif()
  set(suffix "${suffix}" PARENT_SCOPE)
endfunction()

if(EXISTS ${SOURCE}/.git) # an archive may be unpacked inside another repository
  git(head log -1 --no-show-signature "--format=%H %s")
endif()
file(STRINGS ${SOURCE}/tools/version/archived.txt archived REGEX "^[0-9a-f]+ ")
if(head)
  describe_clone("${head}")
elseif(archived)
  describe_commit("${archived}")
else()
  set(suffix +unknown)
endif()

file(CONFIGURE OUTPUT ${OUTPUT}/version.txt CONTENT "${name}${suffix}\n")
file(CONFIGURE OUTPUT ${OUTPUT}/version.c
     CONTENT "const char hs_build_version[] = \"${name}${suffix}\";\n")
