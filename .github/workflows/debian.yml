# Runs a command on the machine that the scripts in .ci expect: Debian 12, with Rust, micromamba, Docker and root.
name: debian

on:
  workflow_call:
    inputs:
      command:
        type: string
        required: true
      artifact:
        description: A folder that the command creates. It is kept as the run's artifact of the same name.
        type: string
        default: ""

jobs:
  run:
    runs-on: ubuntu-latest
    container:
      image: rust:bookworm
      # Docker cannot keep its layers on the container's own overlay.
      options: --privileged --init --shm-size 2g --volume /var/lib/docker
    steps:
      - uses: actions/checkout@v7
        with:
          # The previous release is built from the history.
          fetch-depth: 0
          persist-credentials: false
      # Only checks need micromamba, and no third party's action should be able to change an artifact.
      - if: inputs.artifact == ''
        uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - name: Set up git, Rust and Docker
        run: |
          git config --system --add safe.directory "$PWD"
          rustup toolchain install
          rustup component add clippy rustfmt
          apt-get update -qq
          apt-get install -qq --yes docker.io
          # A control group can pass on its controllers only while it has no processes of its own.
          mkdir /sys/fs/cgroup/job
          xargs -n 1 </sys/fs/cgroup/cgroup.procs >/sys/fs/cgroup/job/cgroup.procs || true
          echo +cpu +io +memory +pids >/sys/fs/cgroup/cgroup.subtree_control
          # The tests mount their folders and use published ports, so the runner's Docker will not do.
          umount /var/run/docker.sock
          setsid --fork dockerd >/var/log/dockerd.log 2>&1
          timeout 60 sh -c 'until docker version >/dev/null 2>&1; do sleep 1; done' || { cat /var/log/dockerd.log; exit 1; }
      - run: ${{ inputs.command }}
      - if: inputs.artifact != ''
        uses: actions/upload-artifact@v7
        with:
          name: ${{ inputs.artifact }}
          path: ${{ inputs.artifact }}
          if-no-files-found: error
