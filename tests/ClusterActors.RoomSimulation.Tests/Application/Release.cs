using System.Text.Json;
using ClusterActors.Rooms;
using ClusterActors.Rooms.Classes;
using ClusterActors.Rooms.Hosting;
using ClusterActors.Rooms.Projections;
using ClusterActors.Rooms.Types;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;

namespace ClusterActors.RoomSimulation.Tests.Application;

/// <summary>One version of the application.</summary>
internal sealed class Release
{
    private static readonly JsonSerializerOptions Json = new(JsonSerializerOptions.Web);

    // A quarter of the usual times, so that a run need not last for minutes.
    private static readonly ProjectionTiming Timing = new()
    {
        MarkerLifetime = TimeSpan.FromSeconds(5),
        OrphanAge = TimeSpan.FromSeconds(10),
        Sweep = TimeSpan.FromSeconds(2.5),
    };

    private readonly string _name;
    private readonly ServiceCollection _services = new();

    private Release(string name, bool hasProjection, bool hasSchedule, bool migratesState)
    {
        (_name, HasProjection, HasSchedule, MigratesState) = (name, hasProjection, hasSchedule, migratesState);
        _services.AddRoom<ClubRoom>().AddRoomJob<PlanJob>().AddSingleton(Timing);
        if (migratesState)
            _services.AddRoomProjection<MigratedAccountRoom, AccountRows>();
        else if (hasProjection)
            _services.AddRoomProjection<AccountRoom, AccountRows>();
        else
            _services.AddRoom<AccountRoom>();
        if (hasSchedule)
            _services.AddFleetSchedule<Sweep>(Sweep.Cron);

        // Inspecting the classes takes longer than a whole run, so the instances share the result.
        using var provider = _services.BuildServiceProvider();
        _services.AddSingleton(new RoomCatalog(new RoomOptions { Json = Json }, [.. provider.GetServices<RoomClass>()]));
    }

    /// <summary>The one release with a projection that can be rolled back to one without.</summary>
    public static Release WithProjection { get; } = new("the release with a projection", hasProjection: true, hasSchedule: false, migratesState: false);

    public static IReadOnlyList<Release> All { get; } =
    [
        new("the plain release", hasProjection: false, hasSchedule: false, migratesState: false),
        new("the release with a schedule", hasProjection: false, hasSchedule: true, migratesState: false),
        WithProjection,
        new("the release with a migration", hasProjection: true, hasSchedule: true, migratesState: true),
    ];

    public bool HasProjection { get; }

    public bool HasSchedule { get; }

    /// <summary>Whether no other release can read the accounts that it saves, so that it cannot be rolled back.</summary>
    public bool MigratesState { get; }

    public IServiceCollection NewServices(Settings settings) => new ServiceCollection().Add(_services).AddSingleton(Options.Create(new RoomOptions
    {
        Json = Json,
        CallTimeout = settings.CallTimeout,
        IdleTimeout = settings.IdleTimeout,
        MaxSendAttempts = settings.MaxAttempts,
        MaxJobFailures = settings.MaxAttempts,
    }));

    public IRoomRef Get(RoomRuntime rooms, RoomKey room) => room.Type == ClubRoom.Type ? rooms.Get<ClubRoom>(room.Id)
        : MigratesState ? rooms.Get<MigratedAccountRoom>(room.Id)
        : rooms.Get<AccountRoom>(room.Id);

    public override string ToString() => _name;
}
