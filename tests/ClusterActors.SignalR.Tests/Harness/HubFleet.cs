using System.Security.Claims;
using System.Security.Cryptography;
using ClusterActors.Testing;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace ClusterActors.SignalR.Tests.Harness;

/// <summary>A manager and two workers with the test hubs, JSON, MessagePack and JWT authentication.</summary>
public sealed class HubFleet : HubServers
{
    /// <summary>SignalR's limit for a message from a client. It exceeds the limit of the transport.</summary>
    public const int MaxReceiveBytes = 2 << 20;

    private static readonly SymmetricSecurityKey Key = new(RandomNumberGenerator.GetBytes(32));

    public TestFleet Fleet { get; private set; } = null!;

    public override int ManagerPort => Fleet.ManagerPort;

    public override string Manager => $"http://127.0.0.1:{Fleet.ManagerClientPort}";

    public static string TokenOf(string user, string role = "guest", TimeSpan? lifetime = null) => new JsonWebTokenHandler().CreateToken(new SecurityTokenDescriptor
    {
        Subject = new ClaimsIdentity([new Claim("sub", user), new Claim("role", role)]),
        NotBefore = DateTime.UtcNow.AddHours(-2),
        Expires = DateTime.UtcNow + (lifetime ?? TimeSpan.FromHours(1)),
        SigningCredentials = new SigningCredentials(Key, SecurityAlgorithms.HmacSha256),
    });

    /// <summary>Adds what the test hubs need, but not the hubs.</summary>
    public static void AddServices(IServiceCollection services, HubEvents events)
    {
        services.AddSingleton(events).AddScoped<CallScope>();
        services.AddSingleton<IDataProtectionProvider>(new EphemeralDataProtectionProvider());
        services.AddAuthentication().AddJwtBearer(options => options.TokenValidationParameters = new TokenValidationParameters
        {
            IssuerSigningKey = Key,
            ValidateIssuer = false,
            ValidateAudience = false,
        });
        services.AddAuthorizationBuilder().AddPolicy("admins", policy => policy.RequireRole("admin"));

        // No pings, so that a test can compare the messages that a client receives, and no timeout on a loaded machine.
        services.AddSignalR(options =>
        {
            options.AddFilter<MarkingFilter>();
            options.MaximumReceiveMessageSize = MaxReceiveBytes;
            options.HandshakeTimeout = options.ClientTimeoutInterval = options.KeepAliveInterval = TimeSpan.FromMinutes(10);
        }).AddMessagePackProtocol();

        // It would write a key into the home directory.
        services.Remove(services.Single(service => service.ImplementationType?.Name == "DataProtectionHostedService"));
    }

    public static void MapHubs(HubMap hubs)
    {
        hubs.MapHub<TestHub>("/test");
        hubs.MapHub<TypedHub>("/hubs/typed");
        hubs.MapHub<SecureHub>("/secure");
        hubs.MapHub<TypedHub>("/admin").RequireAuthorization("admins");
    }

    public static async Task<HubFleet> StartAsync()
    {
        var fleet = new HubFleet();
        await fleet.InitializeAsync();
        return fleet;
    }

    public override string Worker(int index) => $"http://127.0.0.1:{Fleet.Workers[index].Port}";

    public override IServiceProvider ServicesOf(int worker) => Fleet.Workers[worker].Services;

    // The manager sends no client to a worker that has missed three reports, so these must outlast a pause of the process.
    public override async Task InitializeAsync() => Fleet = await TestFleet.StartAsync<HubHandler>(
        2, services => AddServices(services.AddHubHandler(MapHubs), Events),
        "akkaMember=off", "connection.handshakeTimeout=1m", "connection.slowConsumerTimeout=1h", "authority.lease=10s", "report.interval=2s");

    public override Task DisposeAsync() => Fleet.DisposeAsync().AsTask();
}

/// <summary>The tests that share one fleet. They run one at a time, and leave both workers as they were.</summary>
[CollectionDefinition(nameof(SharedFleet))]
public sealed class SharedFleet : ICollectionFixture<HubFleet>;
