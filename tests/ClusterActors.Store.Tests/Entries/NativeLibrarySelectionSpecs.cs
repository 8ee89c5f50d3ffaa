using System.Diagnostics;
using System.Text.Json;
using ClusterActors.TestSupport;

namespace ClusterActors.Store.Tests.Entries;

/// <summary>The targets of the package select the native libraries that a build or a publish copies.</summary>
public sealed class NativeLibrarySelectionSpecs
{
    [Fact]
    public void A_build_has_one_RocksDB_library() =>
        Assert.Single(Directory.GetFiles(AppContext.BaseDirectory, "*rocksdb*", SearchOption.AllDirectories));

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("", "linux-arm64/librocksdb-musl.so linux-arm64/librocksdb.so linux-x64/librocksdb-musl.so linux-x64/librocksdb.so "
        + "osx-arm64/librocksdb.dylib osx-x64/librocksdb.dylib win-x64/rocksdb.dll")]
    [InlineData("linux-arm64", "linux-arm64/librocksdb.so")]
    [InlineData("linux-musl-x64", "linux-x64/librocksdb-musl.so")]
    [InlineData("win-x64", "win-x64/rocksdb.dll")]
    public async Task A_publish_has_the_libraries_of_its_runtime_identifier_and_without_one_those_of_all_platforms(string runtime, string expected)
    {
        using var files = new TemporaryFiles();
        var root = Repository.Root;
        files.Write("Directory.Packages.props", $"""<Project><Import Project="{root}/Directory.Packages.props" /></Project>""");
        files.Write("App.csproj", $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup>
                <TargetFramework>net11.0</TargetFramework>
                <OutputType>Exe</OutputType>
                <UseAppHost>false</UseAppHost>
                <NuGetAudit>false</NuGetAudit>
                <RuntimeIdentifier>{runtime}</RuntimeIdentifier>
              </PropertyGroup>
              <ItemGroup><PackageReference Include="RocksDB" ExcludeAssets="compile;runtime" /></ItemGroup>
              <Import Project="{root}/src/ClusterActors.Actors/buildTransitive/NativeLibraries.targets" />
            </Project>
            """);

        var published = await ListPublishedFilesAsync(files.Root);

        // In the package, a library is at runtimes/<platform>/native/<file>.
        var libraries = published.Select(path => path.Split('/', '\\')).Where(parts => parts[^2] == "native").Select(parts => $"{parts[^3]}/{parts[^1]}");
        Assert.Equal(expected, string.Join(' ', libraries.Order(StringComparer.Ordinal)));
    }

    private static async Task<IEnumerable<string>> ListPublishedFilesAsync(string folder)
    {
        var start = new ProcessStartInfo(
            "dotnet",
            ["msbuild", "-restore", "-nodeReuse:false", "-target:ResolveReferences;ComputeResolvedFilesToPublishList", "-getItem:ResolvedFileToPublish"])
        {
            WorkingDirectory = folder,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };

        // Those of the build that runs these tests mean nothing here.
        foreach (var name in start.Environment.Keys.Where(name => name.StartsWith("MSBUILD", StringComparison.OrdinalIgnoreCase)).ToList())
            start.Environment.Remove(name);
        var run = await Process.RunAndCaptureTextAsync(start);
        var output = run.StandardOutput;
        Assert.True(run.ExitStatus.ExitCode == 0, output + run.StandardError);
        return JsonElement.Parse(output.AsSpan(output.IndexOf('{', StringComparison.Ordinal))).GetProperty("Items").GetProperty("ResolvedFileToPublish")
            .EnumerateArray().Select(file => file.GetProperty("FullPath").GetString()!);
    }
}
