using System.Runtime.InteropServices;
using ClusterActors.Node.Tests.Manual;

namespace ClusterActors.FleetTests.Nodes;

/// <summary>A handler that the console loads by its path: its dependencies, cultures and configuration.</summary>
public sealed class HandlerLoadingSpecs : IDisposable
{
    private const string Usings = """
        using System.Globalization;
        using System.Runtime.InteropServices;
        using ClusterActors.Actors.Worker;
        using Microsoft.Extensions.Configuration;
        using Microsoft.Extensions.DependencyInjection;
        using Microsoft.Extensions.Hosting;
        using Microsoft.Extensions.Logging;

        """;

    private const string Cultures = """
        try { return $"{1234.5.ToString("N1", new CultureInfo("de-DE"))} {1.5} {string.Join(' ', new[] { "Zoe", "adam", "Émile" }.Order())}"; }
        catch (CultureNotFoundException) { return "no cultures"; }
        """;

    private readonly TemporaryFiles _files = new();

    public void Dispose() => _files.Dispose();

    private string Within(string name) => Path.Combine(_files.Root, name);

    /// <summary>Compiles a handler that answers every message with the result of some statements.</summary>
    private void CompileHandler(string statements, string parameters = "", string more = "", params string[] references) => UserCode.Compile(
        Within("Shop.dll"),
        $$"""
        {{Usings}}
        public sealed class Handler({{parameters}}) : IBusinessHandler
        {
            public void OnMessage(IClient client, in ClientMessage message) => client.Send(Answer());

            private string Answer() { {{statements}} }
        }

        {{more}}
        """,
        references);

    private string CompileLibrary(string file, string text, string version = "1.0.0.0") => UserCode.Compile(
        Within(file), $$"""[assembly: System.Reflection.AssemblyVersion("{{version}}")] public class Library { public static string Text => "{{text}}"; }""");

    private void WriteDeps(string assets, string type = "package") => _files.Write("Shop.deps.json", $$"""
        {
          "runtimeTarget": { "name": ".NETCoreApp,Version=v10.0" },
          "targets": { ".NETCoreApp,Version=v10.0": { "Shop/1.0.0": { "runtime": { "Shop.dll": {} } }, "Driver/1.0.0": { {{assets}} } } },
          "libraries": {
            "Shop/1.0.0": { "type": "project", "serviceable": false, "sha512": "" },
            "Driver/1.0.0": { "type": "{{type}}", "serviceable": true, "sha512": "", "path": "driver/1.0.0" }
          }
        }
        """);

    private NodeProcess Start(params string[] environment) => StartWith([], environment);

    private NodeProcess StartWith(string[] settings, params string[] environment) => NodeProcess.StartWithin(
        ["env", .. environment], NodeProcess.Call(["clustersSwitch=0", "port=[0]", $"worker.handler=\"Handler, {Within("Shop.dll")}\"", .. settings]));

    private async Task<(string Answer, string Output)> AskAsync(params string[] environment)
    {
        await using var node = Start(environment);
        await NodeProcess.ReadyAsync(node);
        await using var client = await TextClient.ConnectAsync(node);
        return (await client.AskAsync("?"), node.Output);
    }

    private async Task<string> FailToStartAsync(int exitCode)
    {
        await using var node = Start();
        Assert.Equal(exitCode, await node.EndAsync());
        return node.Output;
    }

    [Fact]
    public async Task The_assembly_for_this_system_under_runtimes_replaces_the_placeholder()
    {
        CompileLibrary("runtimes/unix/lib/net11.0/Driver.dll", "real");
        CompileHandler("return Library.Text;", references: CompileLibrary("Driver.dll", "not supported on this platform"));
        WriteDeps("""
            "runtime": { "lib/net11.0/Driver.dll": {} },
            "runtimeTargets": { "runtimes/unix/lib/net11.0/Driver.dll": { "rid": "unix", "assetType": "runtime" } }
            """);

        Assert.Equal("real", (await AskAsync()).Answer);
    }

    [Theory]
    [InlineData("project", "True used True")]
    [InlineData("reference", "True used True")]
    [InlineData(null, "True used True")]
    [InlineData("package", "False used True")]
    public async Task A_scan_of_the_loaded_assemblies_sees_a_library_from_the_start_and_a_package_after_its_first_use(string? type, string expected)
    {
        const string Scan = """
            return $"{IsLoaded()} {Use()} {IsLoaded()}";
            static bool IsLoaded() => AppDomain.CurrentDomain.GetAssemblies().Any(assembly => assembly.GetName().Name == "Driver");
            static string Use() => Library.Text;
            """;
        CompileHandler(Scan, references: CompileLibrary("Driver.dll", "used"));
        if (type is not null)
            WriteDeps(""" "runtime": { "Driver.dll": {} } """, type);

        Assert.Equal(expected, (await AskAsync()).Answer);
    }

    [Fact]
    public async Task A_scan_that_loads_the_remaining_files_gets_no_second_copy_of_a_project()
    {
        const string Scan = """
            var file = Path.Combine(Path.GetDirectoryName(typeof(Handler).Assembly.Location)!, "Driver.dll");
            var found = AppDomain.CurrentDomain.GetAssemblies().FirstOrDefault(assembly => assembly.GetName().Name == "Driver")
                ?? System.Reflection.Assembly.LoadFrom(file);
            return $"{found == Used()}";
            static System.Reflection.Assembly Used() => typeof(Library).Assembly;
            """;
        CompileHandler(Scan, references: CompileLibrary("Driver.dll", ""));
        WriteDeps(""" "runtime": { "Driver.dll": {} } """, "project");

        Assert.Equal("True", (await AskAsync()).Answer);
    }

    [SkippableFact]
    public async Task A_native_library_under_runtimes_is_found()
    {
        Skip.IfNot(OperatingSystem.IsLinux() && Tools.Has("cc"), "needs Linux and cc");
        var system = $"linux-{RuntimeInformation.ProcessArchitecture.ToString().ToLowerInvariant()}";
        var source = _files.Write($"runtimes/{system}/native/answer.c", "int answer(void) { return 42; }");
        Assert.Equal(0, (await Tools.RunAsync("cc", Path.GetDirectoryName(source)!, "-shared", "-fPIC", "-o", "libanswer.so", source)).ExitCode);
        CompileHandler("""[DllImport("answer", EntryPoint = "answer")] static extern int Native(); return $"{Native()}";""");
        WriteDeps($$""" "runtimeTargets": { "runtimes/{{system}}/native/libanswer.so": { "rid": "{{system}}", "assetType": "native" } } """);

        Assert.Equal("42", (await AskAsync()).Answer);
    }

    [Fact]
    public async Task The_handler_gets_its_own_version_of_a_library_that_the_node_uses()
    {
        CompileHandler("return Library.Text;", references: CompileLibrary("Newtonsoft.Json.dll", "own", "99.0.0.0"));

        // The build of a handler copies this assembly too, and the handler must still implement the node's interface.
        File.Copy(Programs.Published("ClusterActors.Actors"), Within("ClusterActors.Actors.dll"));
        WriteDeps(""" "runtime": { "lib/net11.0/Newtonsoft.Json.dll": {}, "lib/net11.0/ClusterActors.Actors.dll": {} } """);

        Assert.Equal("own", (await AskAsync()).Answer);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_dependency_that_deps_json_does_not_list_is_found_beside_the_handler(bool isDamaged)
    {
        CompileHandler("return Library.Text;", references: CompileLibrary("Driver.dll", "beside"));
        WriteDeps(isDamaged ? "cut" : "");

        var (answer, output) = await AskAsync();

        Assert.Equal("beside", answer);
        Assert.Equal(isDamaged, output.Contains("deps.json is ignored", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("Driver", "needs Driver 99.0.0.0, which was not found beside it. Use the output of dotnet publish")]
    [InlineData("Akka.Streams", "needs Akka.Streams 99.0.0.0, but it shares this assembly with the node, which has 1.5.")]
    public async Task A_dependency_that_cannot_be_loaded_is_named_with_the_remedy(string name, string message)
    {
        UserCode.Compile(
            Within("Shop.dll"),
            Usings + "public sealed class Handler : Library, IBusinessHandler { public void OnMessage(IClient client, in ClientMessage message) { } }",
            CompileLibrary($"elsewhere/{name}.dll", "", "99.0.0.0"));

        Assert.Contains(message, await FailToStartAsync(2), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Driver", "needs Driver 99.0.0.0, which was not found beside it")]
    [InlineData("Akka.Streams", "needs Akka.Streams 99.0.0.0, but it shares this assembly with the node")]
    public async Task The_type_of_a_constructor_parameter_that_cannot_be_loaded_is_explained(string name, string message)
    {
        CompileHandler("""return $"{library}";""", "Library library", references: CompileLibrary($"elsewhere/{name}.dll", "", "99.0.0.0"));

        Assert.Contains(message, await FailToStartAsync(2), StringComparison.Ordinal);
    }

    [SkippableFact]
    public async Task The_handler_has_cultures_and_the_language_of_the_machine_changes_nothing()
    {
        Skip.IfNot(Enumerable.Range(60, 31).Any(version => NativeLibrary.TryLoad($"libicui18n.so.{version}", out _)), "needs ICU");
        CompileHandler(Cultures);

        Assert.Equal("1.234,5 1.5 adam Émile Zoe", (await AskAsync("-u", "DOTNET_SYSTEM_GLOBALIZATION_INVARIANT", "LC_ALL=tr_TR.UTF-8")).Answer);
        Assert.Equal("no cultures", (await AskAsync("DOTNET_SYSTEM_GLOBALIZATION_INVARIANT=1")).Answer);
    }

    [SkippableFact]
    public async Task The_node_starts_without_ICU()
    {
        Skip.IfNot(OperatingSystem.IsLinux(), "needs Linux");
        CompileHandler(Cultures);

        // The loader stops at an empty file and does not go on to the system's libraries.
        foreach (var version in Enumerable.Range(50, 70))
            _files.Write($"no-icu/libicuuc.so.{version}", "");

        var (answer, output) = await AskAsync($"LD_LIBRARY_PATH={Within("no-icu")}");

        Assert.Equal("no cultures", answer);
        Assert.Contains("The handler has only the invariant culture", output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("DOTNET_ENVIRONMENT=Staging", "Staging staging basis")]
    public async Task The_file_of_the_environment_overrides_appsettings(string variable, string expected)
    {
        _files.Write("appsettings.json", """{ "Shop": { "Name": "basis", "City": "basis" }, "Logging": { "LogLevel": { "Handler": "Warning" } } }""");
        _files.Write("appsettings.Staging.json", """{ "Shop": { "Name": "staging" } }""");
        CompileHandler(
            """return $"{environment.EnvironmentName} {configuration["Shop:Name"]} {configuration["Shop:City"]}{(log.IsEnabled(LogLevel.Information) ? " unfiltered" : "")}";""",
            "IConfiguration configuration, IHostEnvironment environment, ILogger<Handler> log");

        Assert.Equal(expected, (await AskAsync("-u", "DOTNET_ENVIRONMENT", "-u", "ASPNETCORE_ENVIRONMENT", variable)).Answer);
    }

    [Theory]
    [Trait("Category", "Soak")]
    [InlineData("UNRELATED=1", "Production basis basis")]
    [InlineData("ASPNETCORE_ENVIRONMENT=Staging", "Staging staging basis")]
    [InlineData("Shop__Name=variable", "Production variable basis")]
    public Task Other_variables_select_and_override_appsettings(string variable, string expected) =>
        The_file_of_the_environment_overrides_appsettings(variable, expected);

    [Fact]
    public async Task An_error_in_appsettings_stops_the_start_with_line_and_cause()
    {
        var file = _files.Write("appsettings.json", "{\n\"a\": 1\n\"b\": 2\n}");
        CompileHandler("""return configuration["a"]!;""", "IConfiguration configuration");

        var output = await FailToStartAsync(3);

        Assert.Contains($"{file}: line 3: it cannot be read as JSON: '\"' is invalid after a value.", output, StringComparison.Ordinal);
        Assert.DoesNotContain("Register", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_unknown_log_level_gets_a_warning_with_its_file()
    {
        var file = _files.Write("appsettings.json", "{\n\"Logging\": { \"LogLevel\": { \"Default\": \"Info\" } }\n}");
        CompileHandler("""return $"{log.IsEnabled(LogLevel.Information)}";""", "ILogger<Handler> log");

        var (answer, output) = await AskAsync();

        Assert.Equal("True", answer);
        Assert.Contains($"{file}: Logging:LogLevel:Default = Info is not a log level", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_handler_without_parameters_starts_with_a_warning_if_its_services_cannot_be_registered()
    {
        CompileHandler("""return "served";""", more: "public static class Web { public static void ConfigureServices(Uri address) { } }");

        var (answer, output) = await AskAsync();

        Assert.Equal("served", answer);
        Assert.Contains("runs without services", output, StringComparison.Ordinal);
        Assert.Contains("Web.ConfigureServices has a parameter of type Uri", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_node_is_unready_but_keeps_its_clients_once_a_call_fails_without_services_that_could_not_be_registered()
    {
        UserCode.Compile(Within("Shop.dll"), Usings + """
            public sealed class Handler : IBusinessHandler
            {
                public static void ConfigureServices(IServiceCollection services) => throw new IOException("No connection string.");

                public void OnMessage(IClient client, in ClientMessage message)
                {
                    try { client.Send(message.Text == "plain" ? "served" : $"{client.Services}"); }
                    catch (InvalidOperationException failure) when (message.Text == "caught") { client.Send(failure.Message); }
                }
            }
            """);
        var httpPort = FreePort.Next();
        await using var node = StartWith(["http.enabled=on", $"http.port={httpPort}"]);
        await NodeProcess.ReadyAsync(node);
        await using var client = await TextClient.ConnectAsync(node);
        using var http = new HttpClient();
        var probe = new Uri($"http://{node.Host}:{httpPort}/readyz");
        Assert.Equal("served", await client.AskAsync("plain"));
        var error = await client.AskAsync("caught");
        using var before = await http.GetAsync(probe);

        await client.SendAsync("uncaught");

        await node.PrintsAsync("No connection string. Correct that, and restart the node.");
        using var after = await http.GetAsync(probe);
        using var ofLoadBalancer = await http.GetAsync(new Uri($"http://{node.Host}:{node.BusinessPorts[0]}/healthz"));
        Assert.Equal((200, 503, 200), ((int)before.StatusCode, (int)after.StatusCode, (int)ofLoadBalancer.StatusCode));
        Assert.Contains("ConfigureServices", error, StringComparison.Ordinal);
        Assert.DoesNotContain("No connection string.", error + await after.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        await node.PrintsAsync("This node is not ready (services)");
    }

    [Fact]
    public async Task The_node_restarts_when_a_background_service_fails()
    {
        CompileHandler("""return "served";""", more: """
            public sealed class Consumer(IHostApplicationLifetime lifetime) : BackgroundService
            {
                private static int _lives;

                public static void ConfigureServices(IServiceCollection services) => services.AddHostedService<Consumer>();

                protected override async Task ExecuteAsync(CancellationToken stopping)
                {
                    await Task.Delay(-1, lifetime.ApplicationStarted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                    if (++_lives == 1)
                        throw new IOException("the queue is gone");
                    Console.WriteLine("second life");
                }
            }
            """);
        await using var node = Start();

        await Eventually.HoldsAsync(() => node.Output.Contains("second life", StringComparison.Ordinal), "the node has restarted");

        Assert.Contains("the queue is gone", node.Output, StringComparison.Ordinal);
        Assert.Contains("has stopped: a background service of its handler has failed", node.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_restart_keeps_the_handler_although_a_scan_has_loaded_a_copy_of_its_file()
    {
        CompileHandler("""return "served";""", more: """
            public sealed class Consumer(IHostApplicationLifetime lifetime) : BackgroundService
            {
                public static void ConfigureServices(IServiceCollection services) => services.AddHostedService<Consumer>();

                protected override async Task ExecuteAsync(CancellationToken stopping)
                {
                    await Task.Delay(-1, lifetime.ApplicationStarted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                    if (AppContext.GetData("first") is { } first)
                    {
                        Console.WriteLine($"is the same: {first.Equals(GetType())}");
                        return;
                    }

                    AppContext.SetData("first", GetType());
                    System.Reflection.Assembly.LoadFrom(GetType().Assembly.Location);
                    throw new IOException("the queue is gone");
                }
            }
            """);
        await using var node = Start();

        await Eventually.HoldsAsync(() => node.Output.Contains("is the same: ", StringComparison.Ordinal), "the node has restarted");

        Assert.Contains("is the same: True", node.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_signal_cancels_a_hosted_service_that_is_still_starting()
    {
        CompileHandler("""return "served";""", more: """
            public sealed class Migration : IHostedService
            {
                public static void ConfigureServices(IServiceCollection services) => services.AddHostedService<Migration>();

                public Task StartAsync(CancellationToken cancellation) { Console.WriteLine("migrating"); return Task.Delay(-1, cancellation); }

                public Task StopAsync(CancellationToken cancellation) => Task.CompletedTask;
            }
            """);
        await using var node = Start();
        await Eventually.HoldsAsync(() => node.Output.Contains("migrating", StringComparison.Ordinal), "the hosted service is starting");

        node.Send(Signal.Terminate);

        Assert.Equal(0, await node.EndAsync());
        Assert.DoesNotContain("ready:", node.Output, StringComparison.Ordinal);
    }
}
