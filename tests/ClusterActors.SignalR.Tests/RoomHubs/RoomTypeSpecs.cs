using System.Text.Json;
using System.Text.Json.Serialization;
using ClusterActors.RoomHubs;
using ClusterActors.Rooms;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.FSharp.Core;
using static ClusterActors.SignalR.Tests.RoomHubs.RoomHubSite;

namespace ClusterActors.SignalR.Tests.RoomHubs;

/// <summary>The generated TypeScript types, against what really travels.</summary>
public sealed class RoomTypeSpecs
{
    public enum Item
    {
        Tea,
    }

    public sealed record Basket(
        FSharpOption<int> Count, FSharpOption<Bank.Item> First, FSharpValueOption<string[]> Notes, FSharpOption<Item>[] Kinds) : IRoomCall<Basket>;

    [Room("basket")]
    public sealed class BasketRoom : Room<bool>
    {
        public Basket Handle(Basket basket) => basket;

        protected override bool Initial() => false;
    }

    internal const string NeedsTypeScript = "needs the TypeScript compiler tsc";

    private static readonly Dictionary<string, Action<IServiceCollection>> Dialects = new()
    {
        ["default"] = _ => { },
        ["hubs"] = services => services.Configure<JsonHubProtocolOptions>(hubs => Change(hubs.PayloadSerializerOptions)),
        ["rooms"] = services => services.Configure<RoomOptions>(rooms => Change(rooms.Json)),
        ["published"] = services => services.Configure<RoomOptions>(rooms => rooms.PublishJson = new() { IncludeFields = true }),
    };

    [Fact]
    public async Task The_types_are_as_narrow_as_the_declarations()
    {
        await using var site = new RoomHubSite(builder => builder.Services.AddRoom<Zoo.ZooRoom>(), _ => { }).Build();

        var expected = await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, "RoomHubs", "zoo.d.ts"));
        Assert.Equal(expected, TypesOf(site.App), ignoreLineEndingDifferences: true);
    }

    [Fact]
    public async Task An_option_of_FSharp_is_its_value_or_null_and_an_enum_leaves_its_name_to_an_object()
    {
        await using var site = new RoomHubSite(builder => builder.Services.AddRoom<BasketRoom>(), _ => { }).Build();
        var offers = new RoomOffers(site.App.Services);
        offers.Room<BasketRoom>(RoomIds.Any).Call<Basket>().Presence();

        var types = offers.ToTypeScript();

        const string Expected = """
            export type Basket = {
              readonly count: number | null;
              readonly first: Item | null;
              readonly notes: readonly string[] | null;
              readonly kinds: readonly (ClusterActors_SignalR_Tests_RoomHubs_RoomTypeSpecs_Item | null)[];
            };
            """;
        Assert.Contains(Expected.ReplaceLineEndings("\n"), types, StringComparison.Ordinal);
        Assert.Contains("presence: readonly string[];", types, StringComparison.Ordinal);
    }

    [SkippableTheory]
    [Trait("Category", "Slow")]
    [InlineData("default", "\"openedAt\":")]
    [InlineData("hubs", "\"diet\":\"raw_meat\"")]
    [InlineData("rooms", "\"large\":\"5\"")]
    [InlineData("published", "\"OpenedAt\":")]
    public async Task Inputs_replies_views_and_entries_fit_the_types_and_have_one_dialect(string dialect, string mark)
    {
        Skip.IfNot(Tools.Has("tsc"), NeedsTypeScript);
        await using var site = new RoomHubSite(
            builder => Dialects[dialect](builder.Services.AddRoom<Zoo.ZooRoom>()), app => app.MapRoomHub("/rooms", Zoo.Offer));
        await site.InitializeAsync();
        await using var ann = await site.ConnectAsync("ann");
        var (value, name) = dialect == "published" ? ("Value", "Name") : ("value", "name");

        var view = await ViewAsync(ann, "zoo", "a");
        var input = $$"""{"{{value}}":{{view}}}""";
        var reply = await CallAsync(ann, "zoo", "a", "Echo", input);
        var entry = (await EntriesAsync(ann, "zoo", "a", 1))[0];
        var lion = await CallAsync(ann, "zoo", "a", "Find", $$"""{"{{name}}":"Leo"}""");

        Assert.Contains(mark, view.GetRawText(), StringComparison.Ordinal);
        Assert.All([reply, entry], other => Assert.True(JsonElement.DeepEquals(view, other), $"{view}\n{other}"));
        using var files = new TemporaryFiles();
        files.Write("rooms.d.ts", TypesOf(site.App));

        // A literal must have each required member, and no other than the declared ones.
        files.Write("wire.ts", $"""
            import type {"{ Rooms }"} from "./rooms";
            const view: Rooms["zoo"]["view"] = {view};
            const entry: Rooms["zoo"]["entry"] = {entry};
            const input: Rooms["zoo"]["calls"]["Echo"]["input"] = {input};
            const reply: Rooms["zoo"]["calls"]["Echo"]["reply"] = {reply};
            const found: Rooms["zoo"]["calls"]["Find"]["reply"][] = [{lion}, null];
            """);
        var (exitCode, output) = await Tools.RunAsync("tsc", files.Root, "--noEmit", "--strict", "--lib", "es2020", "wire.ts");
        Assert.True(exitCode == 0, $"{output}\n{view}\n{TypesOf(site.App)}");
    }

    private static void Change(JsonSerializerOptions options)
    {
        options.PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower;
        options.DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull;
        options.NumberHandling = JsonNumberHandling.WriteAsString | JsonNumberHandling.AllowReadingFromString;
        options.Converters.Add(new JsonStringEnumConverter(JsonNamingPolicy.SnakeCaseLower));
    }

    private static string TypesOf(WebApplication app)
    {
        var offers = new RoomOffers(app.Services);
        Zoo.Offer(offers);
        return offers.ToTypeScript();
    }
}
