using System.Globalization;
using ClusterActors.Analyzers;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.Diagnostics;

namespace ClusterActors.Rooms.Tests;

[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public class CallAnalyzerSpecs
{
    private const string Usings = "global using System.Threading; global using System.Threading.Tasks; global using ClusterActors.Rooms; global using ClusterActors.Testing;";

    private const string Rooms = """
        public sealed record Bid : IRoomCall<int>;
        public sealed record Close : IRoomCall;
        public sealed record Name : IRoomCall<(string? First, int Age)>;
        public sealed record Mistyped : IRoomCall<int>;
        public sealed record Hidden : IRoomCall;
        public sealed record Other : IRoomCall<string>;
        public sealed record Wrapped<T> : IRoomCall;
        public record Base : IRoomCall;
        public sealed record Derived : Base;
        public abstract class Shared : Room<int>
        {
            public Task HandleAsync(Close call, CancellationToken cancel) => Task.CompletedTask;
            protected override int Initial() => 0;
        }
        public sealed class Lot : Shared
        {
            public ValueTask<int> HandleAsync(Bid call, CancellationToken cancel) => default;
            public (string, int) Handle(Name call) => default;
            public string Handle(Mistyped call) => "";
            public void Handle(Derived call) { }
            public void Handle(Wrapped<int> call) { }
            internal void Handle(Hidden call) { }
        }
        public sealed class Shop : Shared
        {
            public string Handle(Other call) => "";
        }
        public static class Finders
        {
            public static IRoomRef LotOf(this IRooms rooms, string id) { return rooms.Get<Lot>(id); }
        }
        """;

    // A line that ends with "// error" must be reported, and no other.
    private const string Callers = """
        public class Caller(IRooms rooms) : Shared
        {
            private readonly IRoomRef _field = rooms.Get<Lot>("a");
            private readonly IRoomRef _assigned = rooms.Get<Lot>("a");
            private IRoomRef _mutable = rooms.Get<Lot>("a");

            public Caller(IRooms rooms, IRoomRef any) : this(rooms) => this._assigned = any;

            private IRoomRef Property => rooms.Get<Lot>("a");
            protected virtual IRoomRef Virtual => rooms.Get<Lot>("a");
            private IRoomRef Method(string id) => rooms.Get<Lot>(id);
            private IRoomRef Either(bool flag) { if (flag) return rooms.Get<Shop>("a"); return rooms.Get<Lot>("a"); }
            private IRoomRef Recursive() => Recursive();

            public void Run<TRoom, T>(IRoomRef unknown, IRoomCall<string> any, Base variable) where TRoom : Room
            {
                rooms.Get<Lot>("a").CallAsync(new Other()); // error
                rooms.Get<Lot>("a").CallAsync(new Mistyped()); // error
                rooms.Get<Lot>("a").CallAsync(cancellation: default, call: new Hidden()); // error
                rooms.Get<Lot>("a").CallAsync(new Base()); // error
                rooms.Get<Lot>("a").CallAsync(new Wrapped<string>()); // error
                rooms.LotOf("a").CallAsync(new Other()); // error
                _field.CallAsync(new Other()); // error
                Property.CallAsync(new Other()); // error
                Method("a").CallAsync(new Other()); // error
                Send<Shop>("a", new Derived()); // error
                var local = rooms.Get<Lot>("a");
                local.CallAsync(new Other()); // error
                var test = TestRoom.Start<Shop>();
                test.CallAsync(new Bid()); // error

                local.CallAsync(new Bid());
                local.CallAsync(new Close());
                local.CallAsync(new Name());
                local.CallAsync(new Wrapped<T>());
                local.CallAsync(any);
                local.CallAsync(variable);
                Send<Lot>("a", new Close());
                test.CallAsync(new Other());
                rooms.Get<TRoom>("a").CallAsync(new Other());
                unknown.CallAsync(new Other());
                _assigned.CallAsync(new Other());
                _mutable.CallAsync(new Other());
                Virtual.CallAsync(new Other());
                Either(true).CallAsync(new Other());
                Recursive().CallAsync(new Other());
                var changed = rooms.Get<Lot>("a");
                changed = rooms.Get<Shop>("a");
                changed.CallAsync(new Other());
                var swapped = rooms.Get<Lot>("a");
                (swapped, unknown) = (unknown, swapped);
                swapped.CallAsync(new Other());
                var exchanged = rooms.Get<Lot>("a");
                Interlocked.Exchange(ref exchanged, unknown);
                exchanged.CallAsync(new Other());
            }
        }
        """;

    // A line that ends with the id of a rule must be reported, and no other.
    private const string Traps = """
        namespace Microsoft.EntityFrameworkCore { public class DbContext; public interface IDbContextFactory<T>; }
        namespace ClusterActors.SignalR { public static class RoomSubscriptions; }
        public sealed class ShopDb : Microsoft.EntityFrameworkCore.DbContext;
        public sealed class Report(ShopDb db);
        public sealed class Careful(Microsoft.EntityFrameworkCore.IDbContextFactory<ShopDb> factory) : Shared;
        public sealed class Careless(ShopDb db) : Shared // CLA002
        {
            public void Run(string text, Subscriber one)
            {
                Publish(text); // CLA003
                Publish($"{text}"); // CLA003
                PublishTo(one, text); // CLA003
                PublishText(text);
                PublishTextTo(one, text);
                PublishTo(one, 1);
                Publish("closed");
                Publish($"welcome {text}");
                Publish("welcome " + text);
                Publish(System.Text.Json.JsonSerializer.Serialize(text));
            }
        }
        """;

    private const string Tables = """
        using System.Collections.Generic;
        using System.Collections.Immutable;
        public record Issue(string? Title, System.DateOnly? Due, ImmutableArray<Issue> Parts, (int, string) Pair) { public static int Count; }
        public record struct Point(int X);
        public union Payment(Issue, string);
        public sealed record Tagged(ImmutableList<List<string>> Tags);
        public record Settable { public int Rank { get; set; } }
        public sealed record Inherited : Settable;
        public sealed record Growing<T>(Growing<Growing<T>>? Next);
        public sealed class Helper(RoomTable<Issue> table) { private readonly RoomTable<Issue> _table = table; }
        public sealed class Workspace<T> : Shared where T : notnull
        {
            [RoomTable("a")] private readonly RoomTable<Issue> _a = new();
            [RoomTable("b")] private readonly RoomTable<Point> _b = new();
            [RoomTable("c")] private readonly RoomTable<Payment> _c = new();
            [RoomTable("d")] private readonly RoomTable<string> _d = new();
            [RoomTable("e")] private readonly RoomTable<T> _e = new();
            [RoomTable("f")] private readonly RoomTable<Growing<int>> _f = new();
            [field: RoomTable("g")] private RoomTable<int> G { get; } = new();
            private RoomTable<Issue> Alias => _a;
            [RoomTable("h")] private readonly RoomTable<Tagged> _h = new(); // CLA007
            [RoomTable("i")] private readonly RoomTable<Inherited> _i = new(); // CLA007
            [RoomTable("j")] private readonly RoomTable<int[]> _j = new(); // CLA007
            private readonly RoomTable<Issue> _k = new(); // CLA006
            [RoomTable("l")] private RoomTable<Issue> _l = new(); // CLA006
            private RoomTable<Issue> M { get; } = new(); // CLA006
        }
        """;

    [Fact]
    public async Task A_table_without_its_name_or_with_mutable_rows_is_a_build_error()
    {
        var all = await Compile(Tables).WithAnalyzers([new RoomTableAnalyzer()]).GetAllDiagnosticsAsync();

        var lines = Tables.ReplaceLineEndings("\n").Split('\n').Index().Where(line => line.Item.Contains("// CLA", StringComparison.Ordinal));
        var errors = all.Where(each => each.Severity == DiagnosticSeverity.Error || each.Id == "AD0001")
            .OrderBy(each => each.Location.SourceSpan.Start).ToList();
        Assert.Equal(lines.Select(line => (line.Index, line.Item[^6..])), errors.Select(each => (each.Location.GetLineSpan().StartLinePosition.Line, each.Id)));
        Assert.EndsWith(
            "Tagged.Tags uses the type List<string>, which can change. Use ImmutableArray<T> or ImmutableList<T> instead.",
            errors[0].GetMessage(CultureInfo.InvariantCulture),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_shared_DbContext_and_an_ambiguous_text_are_warnings()
    {
        var all = await Compile(Traps).WithAnalyzers([new RoomClassAnalyzer()]).GetAnalyzerDiagnosticsAsync();

        var lines = Traps.ReplaceLineEndings("\n").Split('\n').Index().Where(line => line.Item.Contains("// CLA", StringComparison.Ordinal));
        Assert.Equal(
            lines.Select(line => (line.Index, line.Item[^6..], DiagnosticSeverity.Warning)),
            all.Select(each => (each.Location.GetLineSpan().StartLinePosition.Line, each.Id, each.Severity)).Order());
    }

    [Fact]
    public async Task Exactly_the_calls_that_certainly_go_to_the_wrong_room_are_build_errors()
    {
        var all = await Compile(Callers).WithAnalyzers([new RoomCallAnalyzer()]).GetAllDiagnosticsAsync();

        var lines = Callers.ReplaceLineEndings("\n").Split('\n');
        var errors = all.Where(each => each.Severity == DiagnosticSeverity.Error || each.Id == "AD0001").OrderBy(each => each.Location.SourceSpan.Start).ToList();
        Assert.All(errors, error => Assert.Equal("CLA001", error.Id));
        Assert.Equal(lines.Where(line => line.EndsWith("// error", StringComparison.Ordinal)), errors.Select(error => lines[error.Location.GetLineSpan().StartLinePosition.Line]));
        Assert.Equal(
            "The room Lot does not handle Other. Send the call to another room, or add the method 'public string Handle(Other call)'.",
            errors[0].GetMessage(CultureInfo.InvariantCulture));
    }

    [Fact]
    public void The_only_error_of_a_room_without_a_state_names_the_class_to_derive_from()
    {
        var errors = Compile("public sealed class Stateless : Room;").GetDiagnostics().Where(each => each.Severity == DiagnosticSeverity.Error);

        Assert.Contains("Derive from Room<TState>", Assert.Single(errors).GetMessage(CultureInfo.InvariantCulture), StringComparison.Ordinal);
    }

    private static CSharpCompilation Compile(string code) => CSharpCompilation.Create(
        "Program",
        new[] { Usings, Rooms, code }.Select(source => CSharpSyntaxTree.ParseText(source)),
        ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator).Select(path => MetadataReference.CreateFromFile(path)),
        new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary, nullableContextOptions: NullableContextOptions.Enable));
}
