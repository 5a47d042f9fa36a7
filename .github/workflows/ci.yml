name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  actions: read
  contents: read

jobs:
  ci:
    runs-on: ubuntu-latest
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # lint and the release tests compare with released commits
          persist-credentials: false
      # A push is compared with its newest ancestor that has passed, or else with the last release, so that a finding fails every
      # run until it is fixed.
      - name: Choose the changes to check
        env:
          BASE: ${{ github.event.pull_request.base.sha }}
          GH_TOKEN: ${{ github.token }}
        run: |
          if [ -z "$BASE" ]; then
            passed=$(gh run list --workflow ci.yml --branch main --event push --status success --limit 100 --json headSha --jq '.[].headSha')
            for BASE in $passed $(awk 'END { print $2 }' tests/golden/release/releases.txt); do
              if git merge-base --is-ancestor "$BASE" HEAD; then break; fi
            done
          fi
          echo "MILLRACE_CHANGES_SINCE=$BASE" >>"$GITHUB_ENV"
      # ccache's objects, the sources that have passed lint, and the Kafka clients. All are found by their content, so the
      # newest cache is safe for any commit. A saved cache cannot be changed, so each run has a key of its own.
      - uses: actions/cache/restore@v6
        id: caches
        with:
          path: ${{ runner.temp }}/caches
          key: caches-debian12-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: caches-debian12-
      # ./dev installs GCC, CMake, Python, Java, Go and Node.js with it.
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: ${{ runner.temp }}/micromamba
      # Process tests need namespaces, loop devices and FUSE, and an init process that reaps stopped nodes.
      # The copy belongs to root, as git requires.
      - name: .ci/run
        timeout-minutes: 110
        run: >-
          docker run --rm --init --privileged --volume /dev:/dev --volume /tmp --volume "$PWD:/checkout:ro"
          --volume "$RUNNER_TEMP/caches/ccache:/root/.cache/ccache" --volume "$RUNNER_TEMP/caches/millrace:/root/.cache/millrace"
          --volume "$RUNNER_TEMP/micromamba:/usr/local/bin/micromamba:ro"
          --env CCACHE_MAXSIZE=1G --env MILLRACE_CHANGES_SINCE debian:12
          sh -c 'cp -r /checkout /millrace && /millrace/.ci/run'
      # A failed run saves its caches too: the run with the fix needs the same objects.
      - name: Make the caches readable
        if: ${{ !cancelled() }}
        run: sudo chown -R "$USER" "$RUNNER_TEMP/caches"
      - uses: actions/cache/save@v6
        if: ${{ !cancelled() }}
        with:
          path: ${{ runner.temp }}/caches
          key: ${{ steps.caches.outputs.cache-primary-key }}
