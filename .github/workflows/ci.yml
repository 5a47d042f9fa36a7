name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  ci:
    runs-on: ubuntu-latest
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # lint and the release tests compare with released commits
          persist-credentials: false
      # Process tests need namespaces, loop devices and FUSE, and an init process that reaps stopped nodes.
      # The copy belongs to root, as git requires.
      - name: .ci/run
        run: >-
          docker run --rm --init --privileged --volume /dev:/dev --volume /tmp --volume "$PWD:/checkout:ro" debian:12
          sh -c 'cp -r /checkout /millrace && /millrace/.ci/run'
