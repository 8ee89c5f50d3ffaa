using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace ClusterActors.FleetTests.Nodes;

/// <summary>A node whose runtime has not raised the soft limit of file descriptors, as on Alpine.</summary>
public sealed class SoftDescriptorLimitSpecs
{
    // This runs before Main, and undoes what the runtime does on glibc. 7 is RLIMIT_NOFILE.
    private const string Hook = """
        internal static class StartupHook
        {
            public static void Initialize() => setrlimit(7, new nuint[] { 600, 900 });

            [System.Runtime.InteropServices.DllImport("libc")]
            private static extern int setrlimit(int resource, nuint[] limits);
        }
        """;

    [SkippableFact]
    public async Task A_worker_raises_its_soft_limit_to_the_hard_one()
    {
        Requires.Linux("setrlimit");
        using var folder = new ScratchFolder();
        var hook = Path.Combine(folder.Path, "Hook.dll");
        var compiled = CSharpCompilation
            .Create("Hook", [CSharpSyntaxTree.ParseText(Hook)], [MetadataReference.CreateFromFile(typeof(object).Assembly.Location)])
            .WithOptions(new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary))
            .Emit(hook);
        Assert.True(compiled.Success, string.Join('\n', compiled.Diagnostics));

        await using var node = await NodeProcess.ReadyAsync(NodeProcess.StartWithin(
            ["env", $"DOTNET_STARTUP_HOOKS={hook}"], NodeProcess.Call(["clustersSwitch=0", "port=0", "worker.maxClientCount=1000"])));

        await node.PrintsAsync("This worker accepts only");
        Assert.Equal(["900"], node.Find(@"may open (\d+) file descriptors"));
    }
}
