using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using ClusterActors.Rooms.Jobs;
using ClusterActors.Rooms.Json;
using ClusterActors.Testing;
using ClusterActors.TestSupport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Rooms.Tests;

/// <summary>Schedules work with any JSON options of the application, also beside versions that apply those options to them.</summary>
public sealed class ScheduleJsonSpecs
{
    private sealed class Rounded(int seconds) : JsonConverter<DateTimeOffset>
    {
        public override DateTimeOffset Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            DateTimeOffset.FromUnixTimeSeconds(reader.GetInt64() * seconds);

        public override void Write(Utf8JsonWriter writer, DateTimeOffset value, JsonSerializerOptions options) =>
            writer.WriteNumberValue(value.ToUnixTimeSeconds() / seconds);
    }

    private sealed class Reversed : JsonConverter<string>
    {
        public override string Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            string.Concat(reader.GetString()!.Reverse());

        public override void Write(Utf8JsonWriter writer, string value, JsonSerializerOptions options) =>
            writer.WriteStringValue(string.Concat(value.Reverse()));
    }

    public static TheoryData<string> Kinds => ["references", "snake case", "required members", "whole seconds", "whole days", "encryption"];

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_schedule_runs_before_and_after_a_restart(string kind)
    {
        var (clock, store, runs) = (new FakeTimeProvider(), new MemoryRoomStore(), new Runs());
        for (var count = 1; count <= 2; count++)
        {
            await using var rooms = new RoomHarness(
                store,
                options => options.Json = OptionsOf(kind),
                clock,
                services: services => services.AddSingleton(runs).AddFleetSchedule<Cleanup>("0 * * * *"));
            await rooms.RefreshSchedulesAsync();

            clock.Advance(TimeSpan.FromSeconds(3600.25));
            await rooms.Runtime.Caller.WakeAsync(new RoomKey(ScheduleRoom.TypeName, nameof(Cleanup)), 0);

            var schedule = rooms.Runtime.Get<ScheduleRoom>(nameof(Cleanup));
            await Eventually.HoldsAsync(
                async () => (await schedule.CallAsync(new ScheduleRoom.SetPaused(false))).LastSuccess > clock.GetUtcNow().AddSeconds(-1),
                () => "the run has ended");
            Assert.Equal(count, runs.Times.Count);
        }
    }

    [Theory]
    [InlineData("references", true)]
    [InlineData("snake case", true)]
    [InlineData("whole seconds", false)]
    [InlineData("encryption", false)]
    public void A_state_passes_between_this_version_and_one_that_uses_the_applications_options(string kind, bool isStandard)
    {
        var json = new RoomJson(OptionsOf(kind), []);
        var carrier = new JsonCarrier(json, typeof(ScheduleState), "state", checksEveryValue: true);
        var state = new ScheduleState("0 3 * * *", "UTC", Next: null, DateTimeOffset.UnixEpoch, "No disk.") { IsPaused = true };

        var written = carrier.Write(kind == "whole seconds" ? state with { LastDue = DateTimeOffset.UnixEpoch.AddMilliseconds(250) } : state);

        Assert.Equal(state, carrier.Read(JsonSerializer.SerializeToUtf8Bytes(state, json.Options), out _));
        Assert.Equal(state, json.Dialects.ReadWithOwnOptions(written, typeof(ScheduleState)).Value);
        Assert.Equal(isStandard, Encoding.UTF8.GetString(written) == JsonSerializer.Serialize(state, JsonSerializerOptions.Web));
    }

    private static JsonSerializerOptions OptionsOf(string kind) => kind switch
    {
        "references" => new(JsonSerializerOptions.Web) { ReferenceHandler = ReferenceHandler.Preserve },
        "snake case" => new(JsonSerializerOptions.Web) { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower },
        "required members" => new() { RespectRequiredConstructorParameters = true, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault },
        "whole seconds" => new(JsonSerializerOptions.Web) { Converters = { new Rounded(seconds: 1) } },
        "whole days" => new(JsonSerializerOptions.Web) { Converters = { new Rounded(seconds: 86_400) } },
        _ => new(JsonSerializerOptions.Web) { Converters = { new Reversed() } },
    };
}
