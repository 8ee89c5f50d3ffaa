using System.Collections.Concurrent;
using System.Threading.Channels;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.SignalR;
using Npgsql;
using StackExchange.Redis;

namespace ClusterActors.Benchmarks.Application;

/// <summary>The tracker on the peer: an indexed table, and Redis to tell the instances which list an edit affects. It uses no grain.</summary>
internal sealed class SqlTracker(NpgsqlDataSource database, Task<ConnectionMultiplexer> connecting, IHubContext<SqlTrackerHub> hub, bool sendsRows)
{
    private const string Columns = "id, title, project, status, assignee, priority, rank";
    private const string IsMember = "EXISTS (SELECT FROM members WHERE workspace = $1 AND name = $2)";

    private readonly ConcurrentDictionary<string, Lazy<Task>> _followed = new();

    /// <summary>With <c>--sendRows=true</c>, it repeats no query. An edit sends its row through the backplane.</summary>
    public static void Add(WebApplicationBuilder builder, string connectionString)
    {
        var sendsRows = builder.Configuration.GetValue<bool>("sendRows");

        // Each instance sends the lists to its own pages, so these groups need no backplane.
        if (!sendsRows)
            builder.Services.AddSingleton<HubLifetimeManager<SqlTrackerHub>, DefaultHubLifetimeManager<SqlTrackerHub>>();
        builder.Services.AddSingleton(services => new SqlTracker(
            NpgsqlDataSource.Create($"{connectionString};Maximum Pool Size=32"),
            ConnectionMultiplexer.ConnectAsync(builder.Configuration["redis"]!),
            services.GetRequiredService<IHubContext<SqlTrackerHub>>(),
            sendsRows));
    }

    public static void Map(WebApplication app)
    {
        app.MapHub<SqlTrackerHub>("/hubs/tracker");
        app.MapPut("/workspaces/{id}", (string id, SqlTracker tracker) => tracker.ImportAsync(id));
    }

    /// <summary>Joins before it reads, so that the page misses no edit.</summary>
    public async Task<List<Issue>> WatchAsync(HubCallerContext page, string workspace, string project, string status)
    {
        await using var check = Command($"SELECT {IsMember}", workspace, page.UserIdentifier!);
        if (await check.ExecuteScalarAsync() is not true)
            throw new HubException("You are not a member.");
        var list = ListOf(workspace, project, status);
        await hub.Groups.AddToGroupAsync(page.ConnectionId, list);
        if (!sendsRows)
            await _followed.GetOrAdd(list, _ => new(() => FollowAsync(list, () => FindAsync(workspace, project, status)))).Value;
        return await FindAsync(workspace, project, status);
    }

    /// <summary>One statement checks the user and saves. A repeated edit has the same effect, so it needs no key.</summary>
    public async Task<long> EditAsync(string user, string workspace, int id, string title, long rank)
    {
        var update = Command($"UPDATE issues SET title = $4, rank = $5 WHERE workspace = $1 AND id = $3 AND {IsMember} RETURNING {Columns}",
            workspace, user, id, title, rank);
        var issue = (await ReadAsync(update)).Single();
        var list = ListOf(workspace, issue.Project, issue.Status);
        if (sendsRows)
            await hub.Clients.Group(list).SendAsync("Row", issue);
        else
            await (await connecting).GetSubscriber().PublishAsync(RedisChannel.Literal(list), "", CommandFlags.FireAndForget);
        return rank;
    }

    private static string ListOf(string workspace, string project, string status) => $"{workspace}/{project}/{status}";

    private static async Task<List<Issue>> ReadAsync(NpgsqlCommand command)
    {
        await using var _ = command;
        await using var row = await command.ExecuteReaderAsync();
        List<Issue> issues = [];
        while (await row.ReadAsync())
            issues.Add(new(row.GetInt32(0), row.GetString(1), row.GetString(2), row.GetString(3), row.GetString(4), row.GetInt32(5), row.GetInt64(6)));
        return issues;
    }

    private NpgsqlCommand Command(string statement, params ReadOnlySpan<object> arguments)
    {
        var command = database.CreateCommand(statement);
        foreach (var argument in arguments)
            command.Parameters.Add(new NpgsqlParameter { Value = argument });
        return command;
    }

    private Task<List<Issue>> FindAsync(string workspace, string project, string status) => ReadAsync(
        Command($"SELECT {Columns} FROM issues WHERE workspace = $1 AND project = $2 AND status = $3 ORDER BY rank DESC LIMIT 50", workspace, project, status));

    /// <summary>Repeats a query once for all local pages. The edits that arrive meanwhile share the next run, and a result is serialized once.</summary>
    private async Task FollowAsync(string list, Func<Task<List<Issue>>> find)
    {
        var edits = Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite, SingleReader = true });
        _ = RepeatAsync();
        await (await connecting).GetSubscriber().SubscribeAsync(RedisChannel.Literal(list), (_, _) => edits.Writer.TryWrite(true));

        // A failure leaves the pages behind, which fails the run.
        async Task RepeatAsync()
        {
            while (await edits.Reader.ReadAsync())
                await hub.Clients.Group(list).SendAsync("List", await find());
        }
    }

    private async Task ImportAsync(string workspace)
    {
        await using var members = Command("INSERT INTO members SELECT $1, unnest($2)", workspace, Workspaces.Members);
        await members.ExecuteNonQueryAsync();
        await using var connection = await database.OpenConnectionAsync();
        await using var copy = await connection.BeginBinaryImportAsync($"COPY issues (workspace, {Columns}) FROM STDIN (FORMAT BINARY)");
        foreach (var issue in Workspaces.Issues())
            await copy.WriteRowAsync(default, workspace, issue.Id, issue.Title, issue.Project, issue.Status, issue.Assignee, issue.Priority, issue.Rank);
        await copy.CompleteAsync();
    }
}

[Authorize]
internal sealed class SqlTrackerHub(SqlTracker tracker) : Hub
{
    public Task<List<Issue>> Watch(string workspace, string project, string status) => tracker.WatchAsync(Context, workspace, project, status);

    public Task<long> Edit(string workspace, int id, string title, long rank) => tracker.EditAsync(Context.UserIdentifier!, workspace, id, title, rank);
}
