# A nightly campaign of eight shards. Copy this file to .github/workflows.
name: campaign
on:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  build: # once, because all shards must run the same binary
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
      - run: |
          mkdir dist
          go build -o dist/barnabas ./cmd/barnabas
          cp sim/testdata/campaign/known-findings.txt dist
      - uses: actions/upload-artifact@v4
        with:
          name: build
          path: dist

  shard:
    needs: build
    runs-on: ubuntu-latest
    timeout-minutes: 330
    strategy:
      fail-fast: false
      matrix:
        index: [0, 1, 2, 3, 4, 5, 6, 7]
    steps:
      - uses: actions/download-artifact@v5
        with:
          name: build
      - name: Run seeds that no earlier night ran
        env:
          SHARD: ${{ matrix.index }}/${{ strategy.job-total }}
        run: |
          chmod +x barnabas
          ./barnabas sim campaign state --for 5h --shard "$SHARD" --first-seed "${GITHUB_RUN_NUMBER}000000000" --known known-findings.txt
      - uses: actions/upload-artifact@v4
        if: always()
        with:
          name: shard-${{ matrix.index }}
          path: state
          overwrite: true

  report: # fails for a new finding or a missing shard
    needs: [build, shard]
    if: ${{ !cancelled() && needs.build.result == 'success' }}
    runs-on: ubuntu-latest
    steps:
      - uses: actions/download-artifact@v5
        with:
          name: build
      - uses: actions/download-artifact@v5
        with:
          pattern: shard-*
          path: state
          merge-multiple: true
      - run: |
          chmod +x barnabas
          ./barnabas sim report state --known known-findings.txt --html report.html --junit junit.xml
      - uses: actions/upload-artifact@v4
        if: always()
        with:
          name: report
          path: |
            report.html
            junit.xml
            state/findings
          overwrite: true
