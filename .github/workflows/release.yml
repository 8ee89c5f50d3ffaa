name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  test:
    uses: ./.github/workflows/ci.yml
    with:
      strict: true

  pack:
    needs: test
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v6
        with:
          dotnet-version: 11.0.x
      - name: Check that the tag names the version
        run: |
          version=$(dotnet msbuild src/ClusterActors.Actors -getProperty:Version)
          if [ "$GITHUB_REF_NAME" != "v$version" ]; then
            echo "The tag is $GITHUB_REF_NAME, but Directory.Build.props has the version $version."
            exit 1
          fi
      - run: dotnet pack -o packages
      - uses: actions/upload-artifact@v7
        with:
          name: packages-${{ github.ref_name }}
          path: packages
          if-no-files-found: error
