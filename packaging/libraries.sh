# shellcheck shell=bash
# Gives programs private copies of the shared libraries that they load. See
# docs/internals/decisions/0090-portable-packages.md.

# The libraries whose sonames differ between Debian 12 and 13.
readonly release_specific='^lib(absl_.*|fmt|re2|rocksdb|spdlog|yaml-cpp|Zydis)\.so'
# The parts of glibc, which must match the host's loader and name services.
readonly c_library='^(ld-linux.*|lib(c|dl|m|pthread|resolv|rt))\.so'
# The libraries that come with GCC.
readonly gcc_runtime='^lib(atomic|gcc_s|stdc\+\+)\.so'

# loaded_libraries PROGRAM...: prints the paths of all libraries that they load.
loaded_libraries() {
  local program listing
  for program in "$@"; do
    # Unlike ldd, this also works for the programs of an emulated architecture.
    listing="$(LD_TRACE_LOADED_OBJECTS=1 "$program")" || return
    if grep 'not found' <<<"$listing" >&2; then return 1; fi
    sed -n 's#^\t.* => \(/[^ ]*\) .*#\1#p' <<<"$listing"
  done | sort --unique
}

# packages_of PATH...: prints the packages that have the files, which dpkg may know
# with or without a leading /usr. A wildcard would make the search take seconds.
packages_of() {
  local owners
  owners="$(dpkg-query --search "$@" "${@/#//usr}" 2>/dev/null || true)"
  if [[ -z "$owners" ]] || (($(wc --lines <<<"$owners") != $#)); then
    echo "Not all of these libraries come from Debian packages: $*" >&2
    return 1
  fi
  sed 's/: .*//' <<<"$owners" | sort --unique
}

# add_sources LICENSES: adds the lines of standard input to the list of sources.
add_sources() {
  cat >>"$1/sources"
  sort --unique --output="$1/sources" "$1/sources"
}

# is_from_other_gcc PATH: whether the library belongs to a GCC that is not Debian's.
# Hosts have only an older version of it. ldconfig can point Debian's link at it.
is_from_other_gcc() {
  local file
  [[ "${1##*/}" =~ $gcc_runtime ]] && file="$(realpath "$1")" &&
    ! packages_of "${file#/usr}" >/dev/null 2>&1
}

# copy_gcc_runtime PATH DIRECTORY LICENSES: copies such a library, and records in
# LICENSES which GCC has compiled it.
copy_gcc_runtime() {
  local build version
  # The start-up files that are linked in can be from an older GCC.
  build="$(readelf --string-dump=.comment "$1" |
    sed -n 's/.*GCC: \((.*)\) \([0-9.]*\).*/\2 \1/p' | sort --version-sort | tail -n 1)"
  version="${build%% *}"
  if [[ -z "$version" ]]; then
    echo "$1 is not from Debian, and does not say which GCC it is from" >&2
    return 1
  fi
  # The host's C++ libraries load this copy too.
  if ((${version%%.*} < 14)); then
    echo "$1 is from GCC $version, but Debian 13's libraries need 14 or later" >&2
    return 1
  fi
  install -D -m 0644 --strip "$1" "$2/${1##*/}"
  # Every version of GCC has these terms.
  install -D -m 0644 /usr/share/doc/libstdc++6/copyright "$3/libstdc++6.copyright"
  echo "gcc-${version%%.*} (= $version)" | add_sources "$3"
  echo "This is the runtime of GCC $build, not Debian's." >"$3/${1##*/}.origin"
}

# copy_libraries KIND DIRECTORY LICENSES PROGRAM...: copies libraries to
# DIRECTORY, and their licenses and versions to LICENSES. KIND is
# `release_specific` or `all`. glibc is never copied, and the runtime of a GCC that
# is not Debian's always is.
copy_libraries() {
  local kind="$1" directory="$2" licenses="$3" libraries library name
  local files=()
  libraries="$(loaded_libraries "${@:4}")"
  for library in $libraries; do
    name="${library##*/}"
    if [[ "$name" =~ $c_library ]]; then continue; fi
    if is_from_other_gcc "$library"; then
      copy_gcc_runtime "$library" "$directory" "$licenses"
    elif [[ "$kind" == all || "$name" =~ $release_specific ]]; then
      install -D -m 0644 "$library" "$directory/$name"
      files+=("${library#/usr}")
    fi
  done
  local packages package
  packages="$(packages_of "${files[@]}")"
  for package in $packages; do
    install -D -m 0644 "/usr/share/doc/${package%:*}/copyright" \
      "$licenses/${package%:*}.copyright"
  done
  dpkg-query --show --showformat='${source:Package} (= ${source:Version})\n' \
    $packages | add_sources "$licenses"
}
