# A campaign of four seeds with power cuts, for a clone of Redoubt: copy it to .github/workflows/.
name: campaign
on: push
jobs:
  shard:
    runs-on: ubuntu-24.04
    strategy: { fail-fast: false, matrix: { i: [1, 2, 3, 4] } }
    steps:
      - uses: actions/checkout@v7
      - uses: denoland/setup-deno@v2
      - name: Install the tools of the testbed
        run: |
          sudo apt-get update
          sudo apt-get install -y util-linux iproute2 nftables e2fsprogs xfsprogs nbdkit libnbd-bin
      - name: Drive the store as root, which power cuts need
        run: >-
          sudo env "PATH=$PATH" deno task drive sqlite --only power-cuts
          --campaign --shard ${{ matrix.i }}/4 --results shards --out shards/runs
      - name: Make the saved runs readable
        if: ${{ !cancelled() }}
        run: sudo chown -R "$USER" shards
      - uses: actions/upload-artifact@v7
        if: ${{ !cancelled() }}
        with: { name: "shard-${{ matrix.i }}", path: shards, overwrite: true }
  merge:
    needs: shard
    if: ${{ !cancelled() }}
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v7
      - uses: denoland/setup-deno@v2
      - uses: actions/download-artifact@v8
        with: { pattern: "shard-*", path: shards, merge-multiple: true }
      - run: deno task merge shards
