# shellcheck shell=bash
# The commands of the stages: `stage_node_22` is the stage `node-22`. Each runs in the root of the project, in a shell
# that stops at the first error. $SCRATCH is a temporary directory of the run.

unset METE_ADDON
# With this variable a test fails, instead of being skipped, if a program that it needs is missing.
export CI=true
# Packages that npm has on this machine are not asked for again: a slow registry costs minutes.
export npm_config_prefer_offline=true
# Of cmake and node-gyp.
CMAKE_BUILD_PARALLEL_LEVEL="$(nproc)"
export CMAKE_BUILD_PARALLEL_LEVEL JOBS="$CMAKE_BUILD_PARALLEL_LEVEL"

# need PACKAGE…: installs the Debian packages that are missing.
need() {
  local package missing=()

  if ! command -v dpkg-query > /dev/null; then
    echo "installation of Debian's packages SKIPPED: no dpkg here; this stage needs $*"
    return 0
  fi

  for package in "$@"; do
    if [[ "$(dpkg-query -W -f '${Status}' "$package" 2>&1)" != *'ok installed' ]]; then missing+=("$package"); fi
  done
  if [ ${#missing[@]} -eq 0 ]; then return 0; fi

  if [ "$(id -u)" -ne 0 ]; then
    echo "missing, and only root can install them: ${missing[*]}"
    return 1
  fi
  apt-get update -qq
  DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "${missing[@]}"
}

# need_program PROGRAM PACKAGE: installs the package unless the program is there, maybe from another source.
need_program() {
  command -v "$1" > /dev/null || need "$2"
}

# quietly COMMAND…: prints the output of a command only if it fails.
quietly() {
  "$@" > "$SCRATCH/quiet" 2>&1 || {
    cat "$SCRATCH/quiet"
    return 1
  }
}

# A seed that differs between runs, unless METE_SEED names the one of a run to repeat.
new_seed() {
  local seed="${METE_SEED:-$((RANDOM * 32768 + RANDOM))}"
  echo "to repeat this stage, set METE_SEED=$seed" >&2
  echo "$seed"
}

# What the tests of `npm run test:all` need, and the build.
stage_setup() {
  need cmake g++ make
  # Elections; any Java runs ZooKeeper.
  need zookeeper etcd-server etcd-client
  # Hosts that are cut off, clocks that are turned, system calls that are counted; the web UI.
  need iproute2 iptables libfaketime strace chromium
  # Containers; images that are built, pushed and pulled.
  need docker.io runc busybox-static containernetworking-plugins umoci skopeo docker-registry apache2-utils
  # Examples: a load balancer in front of services, the queues of BullMQ.
  need nginx-light redis-server libnss-systemd

  # It runs `npm ci` first, unless node_modules is up to date.
  npm run --silent build -- --required
}

# Default stages

stage_check() {
  need clang-format-22
  npm run --silent check
}

stage_test() {
  npm test
}

stage_more() {
  npm run --silent test:more
}

stage_native() {
  need libgtest-dev
  npm run --silent test:native -- --required --gtest_brief=1
  npm run --silent test:native -- --required --gtest_brief=1 --sanitize
}

# The repository has a sample of the vectors. METE_VECTORS names a folder with more.
stage_vectors() {
  local more="${METE_VECTORS:-../shared/vectors}"

  npm run --silent vectors -- test/vectors/data
  if [ -d "$more" ]; then
    npm run --silent vectors -- "$more"
  else
    echo "further vectors SKIPPED: there is no folder $more; METE_VECTORS names one"
  fi
}

stage_package() {
  npm run --silent test:install
}

stage_servers() {
  npm run --silent test:servers
}

# use_node MAJOR: the rest of the stage runs on that version of Node.
use_node() {
  local folder="$SCRATCH/node-$1" package
  package="node-linux-$(node -p process.arch)"

  npm install --silent --no-audit --no-fund --prefix "$folder" "$package@$1"
  PATH="$folder/node_modules/$package/bin:$PATH"
  node --version
}

# mete's copy of uWebSockets.js loads only on Node 22.
stage_uws() {
  use_node 22
  node scripts/test.mjs test/platform/transport/{links,unauthenticated,joined-writes,outdated-peers} test/e2e/{jobs,closed/tokens}.test
}

stage_flow() {
  npm run --silent test:flow -- 1-500
}

# Each attempt to shrink a failure is a further play, so only a few fit into the time limit.
stage_weeks() {
  need bindfs faketime
  npm run --silent test:weeks -- --shrink 4
}

need_java() {
  need_program javac default-jdk-headless
  need_program mvn maven
}

# The last versions of Spark and Flink for Mesos fail on later versions of Java, and so does Nextflow 24.10.
use_java_17() {
  need openjdk-17-jdk-headless
  JAVA_HOME="/usr/lib/jvm/java-17-openjdk-$(dpkg --print-architecture)"
  export JAVA_HOME PATH="$JAVA_HOME/bin:$PATH"
}

# mete's Java drivers; then PyMesos, mesos-go, Spark and others, from their registries.
stage_mesos_clients() {
  need_java
  need_program go golang-go
  need python3-venv python3-http-parser

  npm run --silent build:java

  use_java_17
  npm run --silent test:clients -- --of mesos
}

# Stages of --full

# SeaweedFS is the S3 server of the tests. Debian has no package of it.
need_seaweedfs() {
  if command -v weed > /dev/null || ! command -v micromamba > /dev/null; then return 0; fi

  quietly micromamba create --yes --prefix "$SCRATCH/seaweedfs" --override-channels --channel conda-forge seaweedfs
  export PATH="$PATH:$SCRATCH/seaweedfs/bin"
}

stage_long() {
  need_seaweedfs
  need prometheus curl openssl procps xfsprogs
  npm run --silent test:long
}

# Nextflow, Snakemake, Dask and others; MPICH, Open MPI, PyTorch and Lightning run on several nodes.
stage_slurm_clients() {
  need_java
  need python3-venv openmpi-bin libopenmpi-dev mpich libmpich-dev python3-mpi4py python3-torch
  use_java_17
  npm run --silent test:clients -- --of slurm
}

# Every command and benchmark problem; other package managers, test runners and versions of Node; git URLs.
stage_package_all() {
  npm run --silent test:install -- --all
}

# A fresh clone on a machine with nothing but Node and git: tests pass on the TypeScript engine.
stage_no_compiler() {
  local bin="$SCRATCH/bin" output="$SCRATCH/no-compiler" program

  mkdir "$bin"
  for program in bash sh env git node npm npx uname sed; do
    ln -s "$(command -v "$program")" "$bin/$program"
  done
  git clone --quiet . "$SCRATCH/clone"
  cd "$SCRATCH/clone" || return 1

  # With CI set, the tests insist on both engines.
  PATH="$bin" CI='' npm test -- test/allocator 2>&1 | tee "$output"
  if [ "$(grep -c 'using the TypeScript engine' "$output")" -ne 1 ]; then
    echo 'npm test does not say exactly once that it uses the TypeScript engine'
    return 1
  fi
}

stage_gyp() {
  npm run --silent build:gyp
}

# other_node MAJOR: tests the parts that depend most on Node, on another supported version of it.
other_node() {
  use_node "$1"
  node scripts/test.mjs test/allocator/native test/platform/transport test/platform/storage test/agent/executor \
    test/framework test/jobs test/modules test/clients/cli test/containers/images test/e2e/jobs test/e2e/program \
    test/e2e/node-reference
}

stage_node_22() {
  other_node 22
}

stage_node_24() {
  other_node 24
}

stage_portable() {
  npm run --silent test:portable
}

stage_cgroup2() {
  npm run --silent test:cgroup2
}

# Addon and launcher under ASan and UBSan, driven by the tests that load them. Browser tests would be too slow.
stage_sanitized_addon() {
  local built="$PWD/build-asan/Release" libraries files

  quietly node node_modules/cmake-js/bin/cmake-js compile -O build-asan --CDMETE_SANITIZE=address,undefined \
    --CDCMAKE_CXX_COMPILER=g++
  METE_LAUNCHER="$built/mete_launcher" npm test -- test/containers/launch/native

  libraries="$(g++ -print-file-name=libasan.so) $(g++ -print-file-name=libubsan.so)"
  mapfile -t files < <(grep -rl src/allocator/native/ test --include='*.test.ts' --exclude-dir={tidy,ui} | sort)
  export METE_ADDON="$built/mete_engine.node" ASAN_OPTIONS=detect_leaks=0 UBSAN_OPTIONS=print_stacktrace=1
  LD_PRELOAD="$libraries" node -e 'require(process.env.METE_ADDON)'
  LD_PRELOAD="$libraries" node scripts/test.mjs "${files[@]}"
}

# Each fuzz target runs for METE_FUZZ_SECONDS.
stage_fuzz() {
  local target corpus

  need clang-22 libclang-rt-22-dev lld-22 llvm-22
  quietly cmake -S . -B build-fuzz -DMETE_FUZZ=ON -DMETE_SANITIZE=address,undefined -DMETE_WERROR=ON \
    -DCMAKE_CXX_COMPILER=clang++-22
  quietly cmake --build build-fuzz

  for target in build-fuzz/fuzz_*; do
    corpus="$SCRATCH/corpus-${target##*/}"
    mkdir "$corpus"
    quietly "$target" -max_total_time="${METE_FUZZ_SECONDS:-10}" -timeout=10 -print_final_stats=1 \
      -artifact_prefix=build-fuzz/ "$corpus"
    echo "${target##*/}: $(sed -n 's/^stat::number_of_executed_units: *//p' "$SCRATCH/quiet") inputs, no finding"
  done
}

# The allocator returns the same offers, views and errors as that of the commit in test/compat/differential/run.ts.
stage_differential() {
  npm run --silent test:differential -- 1-300
}

# The tests with random input, and simulated clusters with faults. Elsewhere their seed is fixed.
stage_new_seeds() {
  local seed files

  seed="$(new_seed)"
  mapfile -t files < <(grep -rlE '/property\.js|randomIntegers' test --include='*.test.ts' --exclude-dir=tidy | sort)
  METE_SEED="$seed" node scripts/test.mjs "${files[@]}"
  node dist/bin/mete.js sim faults --seed "$seed" --for 90secs
  npm run --silent test:flow -- "$seed-$((seed + 499))"
}

stage_faults() {
  npm run --silent test:faults -- --seed "$(new_seed)"
}

stage_weeks_all_pairs() {
  need bindfs faketime
  npm run --silent test:weeks -- --all-pairs --seed "$(new_seed)"
}

# Machines never return, while a client writes to PostgreSQL.
stage_outages() {
  need bindfs faketime postgresql
  npm run --silent test:weeks -- --for-good --shrink 0 --timeout 180
}

stage_large() {
  npm run --silent test:large
}

stage_npm_packages() {
  npm run --silent test:packages
}

stage_budgets() {
  npm run --silent bench -- --quick --budgets
}
