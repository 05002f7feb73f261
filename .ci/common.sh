# What .ci/run and .ci/full share. Sourced by them, from the repository's root.
export CI=true DOTNET_NOLOGO=1 DOTNET_CLI_TELEMETRY_OPTOUT=1 ASPIRE_CLI_TELEMETRY_OPTOUT=1
# Compilers and tests spend much of their time in the JIT, which these two features slow down.
export DOTNET_TieredPGO=0 DOTNET_EnableWriteXorExecute=0
results=$(mktemp -d)
trap 'rm -rf "$results"' EXIT
status=0
runs=0 # Runs of test projects that must leave a result file each.

test_projects() { grep -L "<IsTestProject>false" tests/*/*.csproj | xargs dirname; }

times=() # Of the parts that have ended.

# Runs a command as a named part, whose time the report lists.
part() {
  local began=$SECONDS
  echo "== $1"
  "${@:2}"
  times+=("$(printf '%5d s  %s' $((SECONDS - began)) "$1")")
}

# A test must not skip for lack of a tool that this run has. The argument is a regular expression for the reasons of such skips.
forbidden_skips=${CLUSTER_FORBIDDEN_SKIPS:-}
forbid_skips() { forbidden_skips="${forbidden_skips:+$forbidden_skips|}$1"; }

as_root() { if [ "$(id -u)" = 0 ]; then "$@"; else sudo -n "$@"; fi; }

# Debian packages of what the tests use beyond the .NET SDK.
install_servers() {
  echo "== what the tests use beyond the SDK"
  forbid_skips 'install the package|Install the package|It needs the package|No Chromium|It needs Gnumeric|is not on the PATH'
  local wanted=()
  command -v redis-server >/dev/null && command -v redis-cli >/dev/null || wanted+=(redis-server) # It includes Sentinel.
  ls /usr/lib/postgresql/*/bin/initdb >/dev/null 2>&1 || command -v initdb >/dev/null || wanted+=(postgresql)
  command -v chromium-headless-shell >/dev/null || wanted+=(chromium-headless-shell)
  # The tests start a broker of their own; the service that Debian's package may start beside it does not matter.
  [ -e /usr/lib/rabbitmq/bin/rabbitmq-server ] || command -v rabbitmq-server >/dev/null || wanted+=(rabbitmq-server)
  command -v python3 >/dev/null || wanted+=(python3)
  command -v ssconvert >/dev/null || wanted+=(gnumeric)
  [ -x /usr/sbin/logrotate ] || wanted+=(logrotate)
  command -v psql >/dev/null || wanted+=(postgresql-client)
  command -v javac >/dev/null || wanted+=(default-jdk-headless)
  [ -e /usr/share/java/postgresql.jar ] || wanted+=(libpostgresql-jdbc-java)
  ls /usr/lib/*/odbc/psqlodbcw.so >/dev/null 2>&1 || wanted+=(odbc-postgresql unixodbc)
  command -v nft >/dev/null || wanted+=(nftables)
  command -v ip >/dev/null || wanted+=(iproute2)
  [ -e /usr/share/zoneinfo/Europe/Berlin ] || wanted+=(tzdata)
  [ "${#wanted[@]}" -gt 0 ] || return 0
  export DEBIAN_FRONTEND=noninteractive
  as_root apt-get update -q
  as_root apt-get install -yq --no-install-recommends "${wanted[@]}"
}

# Prometheus and promtool. Debian's package is only unpacked: installing it would start a service.
install_prometheus() {
  if command -v prometheus >/dev/null && command -v promtool >/dev/null; then return 0; fi
  echo "== Prometheus"
  local folder="$results/prometheus"
  mkdir "$folder"
  (cd "$folder" && { apt-get download -q prometheus || { as_root apt-get update -q && apt-get download -q prometheus; }; })
  dpkg --extract "$folder"/prometheus_*.deb "$folder"
  export PATH="$folder/usr/bin:$PATH"
}

# The Python of Cluster.Referees: the packages of .ci/referees.txt and those given here. Without micromamba its tests skip, and say why.
install_referees() {
  if [ -n "${CLUSTER_PYTHON:-}" ] || ! command -v micromamba >/dev/null; then return 0; fi
  echo "== the referees"
  mapfile -t packages <.ci/referees.txt
  micromamba create -yq -p "$results/referees" -c conda-forge "${packages[@]}" "$@"
  export CLUSTER_PYTHON="$results/referees/bin/python"
  forbid_skips 'It needs CLUSTER_PYTHON|It needs the module (deltalake|duckdb|networkx|pgcli|pyroaring) '
  [ $# -eq 0 ] || forbid_skips 'It needs the module' # .ci/full adds the remaining ones.
}

# asyncpg, ADBC, node-postgres and axe-core. conda-forge has the first two only for an older Python than the referees'.
install_drivers() {
  echo "== PostgreSQL drivers"
  if [ -z "${CLUSTER_DRIVERS_PYTHON:-}" ] && command -v micromamba >/dev/null; then
    micromamba create -yq -p "$results/drivers" -c conda-forge python=3.10 asyncpg adbc-driver-postgresql importlib_resources pyarrow
    export CLUSTER_DRIVERS_PYTHON="$results/drivers/bin/python"
    forbid_skips 'It needs CLUSTER_DRIVERS_PYTHON'
  fi
  if [ -z "${CLUSTER_DRIVERS_NODE:-}" ] && command -v npm >/dev/null; then
    npm install --prefix "$results/node" --silent --no-audit --no-fund --ignore-scripts --prefer-offline pg@8 axe-core@4
    export CLUSTER_DRIVERS_NODE=node NODE_PATH="$results/node/node_modules"
    forbid_skips 'It needs CLUSTER_DRIVERS_NODE|the npm package axe-core'
  fi
}

# The servers behind stores: SeaweedFS, MinIO, rclone and Azurite. Without micromamba or npm their tests skip, and say why.
install_object_stores() {
  echo "== object stores"
  export AWS_EC2_METADATA_DISABLED=true
  if ! command -v weed >/dev/null && command -v micromamba >/dev/null; then
    micromamba create -yq -p "$results/objects" -c conda-forge seaweedfs minio-server rclone
    export PATH="$PATH:$results/objects/bin"
    forbid_skips 'It needs (weed|minio|rclone) on the PATH'
  fi
  if ! command -v azurite-blob >/dev/null && command -v npm >/dev/null; then
    npm install --prefix "$results/azurite" --silent --no-audit --no-fund --ignore-scripts --prefer-offline azurite@3.38
    export PATH="$PATH:$results/azurite/node_modules/.bin"
    forbid_skips 'It needs azurite-blob on the PATH'
  fi
}

# Sets $postgres18 to the programs of PostgreSQL 18, which Debian 12 does not have. Fails without micromamba.
install_postgres18() {
  command -v micromamba >/dev/null || { echo "PostgreSQL 18 is left out: micromamba is needed to install it."; return 1; }
  micromamba create -yq -p "$results/postgres18" -c conda-forge 'postgresql=18' || exit
  chmod o+x "$results" # Under root, the server runs as the user postgres.
  postgres18="$results/postgres18/bin"
}

# Torch needs the C++ library of GCC 13, which Debian 12 does not have. Without one its tests skip, and say why.
find_libstdcxx() {
  if grep -qs GLIBCXX_3.4.32 /usr/lib/*/libstdc++.so.6 || ! command -v micromamba >/dev/null; then return 0; fi
  if micromamba create -yq -p "$results/libstdcxx" -c conda-forge 'libstdcxx>=13'; then
    export LD_LIBRARY_PATH="$results/libstdcxx/lib${LD_LIBRARY_PATH:+:$LD_LIBRARY_PATH}"
    forbid_skips 'native library cannot be loaded'
  fi
}

# The Windows runtime under Wine, in $CLUSTER_WINE. Its programs need the native libraries of a build with -p:AllPlatforms=true.
install_wine() {
  echo "== Wine"
  if ! command -v wine >/dev/null || ! command -v x86_64-w64-mingw32-gcc >/dev/null; then
    as_root apt-get update -q
    DEBIAN_FRONTEND=noninteractive as_root apt-get install -yq --no-install-recommends wine wine64 gcc-mingw-w64-x86-64-win32
  fi
  .ci/wine "$results/wine"
  export CLUSTER_WINE="$results/wine"
}

# Runs tests of a project as a Windows program. The timeout ends a runtime that has crashed, and that Wine keeps waiting.
under_wine() { # PROJECT FILTER...
  runs=$((runs + 1))
  timeout 20m "$CLUSTER_WINE/dotnet" "tests/$1/bin/Debug/net11.0/$1.dll" --no-ansi --progress off "${@:2}" \
    --results-directory "Z:$results" --report-xunit-trx --report-xunit-trx-filename "wine-$runs.trx" </dev/null || status=$?
}

# Prints the stacks of a test that hangs.
install_stack_tool() {
  command -v dotnet-stack >/dev/null || dotnet tool install dotnet-stack --tool-path "$results/stack" -v:q || return 0
  export PATH="$PATH:$results/stack"
}

build() {
  dotnet restore .ci/All.slnx
  # One compiler for all projects: a new one for each takes twice as long.
  UseSharedCompilation=true dotnet build .ci/All.slnx --no-restore -warnaserror
}

precompile() {
  dotnet build-server shutdown --vbcscompiler
  .ci/precompile || echo "Precompiling failed. The tests run all the same, and take longer."
}

# Prints the result files that it reads the names of, with each element on a line of its own.
elements() { xargs -r cat | sed 's/></>\n</g'; }

# Prints a line for each test that skipped for a forbidden reason. Tests under Wine cannot use the tools of Linux.
list_forbidden_skips() {
  find "$results" -name '*.trx' ! -name 'wine-*' | elements | awk -v reasons="$forbidden_skips" '
    /<UnitTestResult / { skipped = /outcome="NotExecuted"/; match($0, /testName="[^"]*"/); name = substr($0, RSTART + 10, RLENGTH - 11); next }
    /<\/UnitTestResult>|<\/Results>/ { skipped = 0 }
    skipped && reasons != "" && $0 ~ reasons { gsub(/^ *|<[^>]*>/, ""); print "skipped without its tool: " name ": " $0; skipped = 0 }'
}

# Prints what failed and "N passed, N failed, N skipped" from the result files, and ends the script with 0 if all passed.
report() {
  local passed failed skipped missing forbidden
  files() { find "$results" -name '*.trx'; }
  count() { files | xargs -r cat | grep -o '<Counters [^>]*' | grep -o " $1=\"[0-9]*" | grep -o '[0-9]*$' | awk '{ n += $1 } END { print n + 0 }'; }
  echo "== the slowest classes, in seconds of all their tests"
  files | elements | sed -n 's/.*<UnitTestResult .*testName="\([^("]*\)\.[^.("]*[("].* duration="\([^"]*\)".*/\1:\2/p' |
    awk -F: '{ took[$1] += $2 * 3600 + $3 * 60 + $4 } END { for (class in took) printf "%5d s  %s\n", took[class], class }' |
    sort -rn | sed -n 1,30p
  echo "== the parts"
  printf '%s\n' "${times[@]}" "$(printf '%5d s  in all' $SECONDS)"
  passed=$(count passed)
  failed=$(($(count failed) + $(count error) + $(count timeout) + $(count aborted)))
  skipped=$(count notExecuted)
  missing=$((runs - $(files | wc -l)))
  if [ "$missing" -gt 0 ]; then
    echo "$missing run(s) of test projects left no result file"
    failed=$((failed + missing))
  fi
  # Each distinct error comes once more at the end, for whoever sees only the last lines. A broken fixture fails hundreds of tests.
  files | elements | awk '
    /<UnitTestResult / { failed = /outcome="Failed"/; lines = 0; error = "" }
    /<UnitTestResult / && failed && match($0, /testName="[^"]*"/) { name = substr($0, RSTART + 10, RLENGTH - 11); print "failed: " name }
    failed && /<Message>/, /<\/ErrorInfo>/ {
      if (lines++ < 120) print "  " substr($0, 1, 300)
      if (lines <= 12) error = error "  " substr($0, 1, 300) "\n"
      if (/<\/ErrorInfo>/ && !tests[error]++) first[error] = name
    }
    END { for (error in tests) printf "%d failed like %s\n%s", tests[error], first[error], error }' || true
  mapfile -t forbidden < <(list_forbidden_skips)
  [ "${#forbidden[@]}" -eq 0 ] || printf '%s\n' "${forbidden[@]}"
  failed=$((failed + ${#forbidden[@]}))
  skipped=$((skipped - ${#forbidden[@]}))
  if [ "$status" -ne 0 ] && [ "$failed" -eq 0 ]; then
    echo "dotnet test ended with exit code $status"
    failed=1
  fi
  echo "$passed passed, $failed failed, $skipped skipped"
  [ "$failed" -eq 0 ] && [ "$passed" -gt 0 ]
}
