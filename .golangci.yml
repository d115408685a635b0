# The standard set of golangci-lint. CI holds new files to it; see .ci/lint.
version: "2"
run:
  # The long tests are linted too, and the helpers that only they call are not taken for unused.
  build-tags: [guides, chaos, examples, upgrade, warehouse, hive]
linters:
  exclusions:
    # Errors of Close, of removing files and of printing to a terminal.
    presets: [std-error-handling]
    rules:
      # S2 is part of the format of log entries and snapshots, so its successor cannot replace it.
      - path: ^store/
        linters: [staticcheck]
        text: "SA1019: .*compress/s2"
