using System.Reflection;
using System.Text.RegularExpressions;
using ClusterActors.Node.Tests.Manual;

namespace ClusterActors.PackageTests;

/// <summary>Compiles and runs the C# examples in the READMEs of the server packages.</summary>
public sealed partial class PackageReadmeSpecs : IDisposable
{
    // The user's own classes that the examples of ClusterActors.Testing refer to.
    private const string Handlers = """
        public interface IPrices { int Of(string item); }

        public sealed class FixedPrices(int price) : IPrices { public int Of(string item) => price; }

        public sealed class Greeter : IBusinessHandler
        {
            public void OnMessage(IClient client, in ClientMessage message) => client.Send($"Hello {message.Text}");
        }

        public sealed class Orders(IPrices prices) : IBusinessHandler
        {
            public void OnMessage(IClient client, in ClientMessage message) => client.Send($"{message.Text}: {prices.Of(message.Text)}");
        }

        public sealed class Auction(TimeProvider time) : IBusinessHandler
        {
            private readonly DateTimeOffset _end = time.GetUtcNow().AddMinutes(5);

            public void OnMessage(IClient client, in ClientMessage message) => client.Send(time.GetUtcNow() < _end ? "accepted" : "ended");
        }

        public sealed record Increment : IRoomCall;

        [Room("counter")]
        public sealed class CounterRoom : Room<int>
        {
            public void Handle(Increment call) => Save(State + 1);

            protected override int Initial() => 0;
        }
        """;

    private readonly ScratchFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task The_program_of_the_Actors_package_greets_a_client()
    {
        var source = Assert.Single(ExamplesOf("ClusterActors.Actors"), example => example.Contains("Greeter", StringComparison.Ordinal));
        var program = UserCode.Compile(Path.Combine(_folder.Path, "Shop.dll"), source);
        foreach (var file in Directory.GetFiles(AppContext.BaseDirectory, "*.dll"))
            File.Copy(file, Path.Combine(_folder.Path, Path.GetFileName(file)));
        File.Copy(Path.Combine(AppContext.BaseDirectory, "ClusterActors.Node.runtimeconfig.json"), Path.ChangeExtension(program, "runtimeconfig.json"));
        await using var node = await NodeProcess.RunHostAsync(program, "node=shop-1", "port=[0]", "clustersPort=0", "clustersServer=[]");
        await using var client = await TextClient.ConnectAsync(node);

        Assert.Equal("Hello Bo", await client.AskAsync("Bo"));
    }

    [Fact]
    public async Task The_tests_of_the_Testing_package_pass()
    {
        var examples = ExamplesOf("ClusterActors.Testing");
        var assembly = Assembly.Load(await File.ReadAllBytesAsync(UserCode.Compile(Path.Combine(_folder.Path, "Shop.Tests.dll"), $$"""
            using ClusterActors.Actors.Worker;
            using ClusterActors.Rooms;
            using ClusterActors.Testing;
            using Microsoft.Extensions.DependencyInjection;
            using Microsoft.Extensions.Time.Testing;
            using Xunit;

            public class Examples { {{string.Concat(examples)}} }

            {{Handlers}}
            """)));
        var tests = assembly.CreateInstance("Examples")!;
        var facts = tests.GetType().GetMethods().Where(method => method.IsDefined(typeof(FactAttribute))).ToList();

        Assert.NotEmpty(facts);
        Assert.Equal(examples.Length, facts.Count);
        foreach (var fact in facts)
            await (Task)fact.Invoke(tests, null)!;
    }

    private static string[] ExamplesOf(string package) =>
        [.. Example().Matches(File.ReadAllText(Path.Combine(Repository.Root, "src", package, "README.md"))).Select(match => match.Groups[1].Value)];

    [GeneratedRegex("```csharp(.*?)```", RegexOptions.Singleline)]
    private static partial Regex Example();
}
