using System.Collections.Immutable;
using ClusterActors.FleetStore.Partitions;
using ClusterActors.FleetStore.Placement;
using ClusterActors.Replication.Rules;

namespace ClusterActors.FleetStore.Tests.Partitions;

public class PartitionsStateSpecs
{
    private static readonly PlannerRules Rules = new(TimeSpan.FromSeconds(5), Copies: 1);
    private static readonly PlacementTable Own = Table("own", "a", "b");
    private static readonly PartitionsState Restarted = PartitionsState.Initial with { Saved = Own };
    private static readonly PartitionsState Serving = Restarted.Opened() with { Placed = new(Own, null, IsRefused: false) };

    [Fact]
    public void A_new_worker_accepts_the_table_of_any_store() => Assert.Equal(DirectoryVerdict.Own, PartitionsState.Initial.Judge(Own, null).Verdict);

    [Theory]
    [InlineData("own", null, nameof(DirectoryVerdict.Own))]
    [InlineData("own", "own", nameof(DirectoryVerdict.Own))]
    [InlineData("other", null, nameof(DirectoryVerdict.Foreign))]
    [InlineData("other", "third", nameof(DirectoryVerdict.Foreign))]
    [InlineData("other", "own", nameof(DirectoryVerdict.Replaced))]
    public void Files_of_another_store_are_set_aside_only_if_the_table_replaces_that_store(string store, string? replaces, string verdict) =>
        Assert.Equal(verdict, Serving.Judge(Table(store, "a", "b") with { Replaces = replaces }, null).Verdict.ToString());

    [Fact]
    public void A_store_with_the_same_id_and_another_number_of_partitions_is_foreign() =>
        Assert.Equal(DirectoryVerdict.Foreign, Serving.Judge(Table("own", "a"), null).Verdict);

    [Theory]
    [InlineData("here", "b", nameof(DirectoryVerdict.Own))]
    [InlineData(null, "here", nameof(DirectoryVerdict.Own))]
    [InlineData("a", null, nameof(DirectoryVerdict.Undecided))]
    [InlineData("a", "b", nameof(DirectoryVerdict.Unclaimed))]
    public void Files_without_their_table_are_set_aside_only_if_every_register_names_other_stores(string? first, string? second, string verdict) =>
        Assert.Equal(verdict, PartitionsState.Initial.Judge(Table("own", first, second), new HashSet<string> { "here" }).Verdict.ToString());

    [Fact]
    public void Files_without_their_table_wait_while_the_leader_knows_no_store() =>
        Assert.Equal(DirectoryVerdict.Undecided, PartitionsState.Initial.Judge(PlacementTable.Unused, new HashSet<string> { "here" }).Verdict);

    [Fact]
    public void The_stores_on_the_disk_are_read_only_if_their_table_is_lost()
    {
        Assert.True(PartitionsState.Initial.NeedsStoreIds(hasLostTable: true));
        Assert.False(PartitionsState.Initial.NeedsStoreIds(hasLostTable: false));
        Assert.False(Restarted.NeedsStoreIds(hasLostTable: true));
    }

    [Fact]
    public void After_the_directory_is_set_aside_the_table_is_saved_before_the_partitions_open()
    {
        var table = Table("other", "a") with { Replaces = "own" };

        var state = Serving.Judge(table, null).DirectorySetAside(saved: null);

        Assert.False(state.IsDisputed);
        Assert.True(state.IsOpenedBy(table));
        Assert.Equal(TableSave.Blocking, state.SaveOf(table, hasSaveFailed: false));
    }

    [Fact]
    public void Damage_outranks_a_failure_and_the_first_reason_of_each_is_kept()
    {
        var failed = Serving.EngineFailed("first").EngineFailed("second");
        var damaged = failed.EngineDamaged("third").EngineDamaged("fourth").EngineFailed("fifth");

        Assert.Equal((PartitionsPhase.ClosingAfterFailure, "first"), (failed.Phase, failed.Fault));
        Assert.Equal((PartitionsPhase.ClosingAfterDamage, "third"), (damaged.Phase, damaged.Fault));
        Assert.False(damaged.IsOpenedBy(Own));
        Assert.True(damaged.Closed().IsOpenedBy(Own));
    }

    [Fact]
    public void A_reply_without_a_table_repeats_the_previous_offer()
    {
        var state = Restarted.Offer(Own, "hash").Offer(null, null);

        Assert.Same(Own, state.TableToFollow(hasLostTable: false));
        Assert.Equal("hash", state.OfferedHash);
    }

    [Fact]
    public void A_worker_with_a_store_that_the_leader_has_lost_keeps_its_table_and_asks_again()
    {
        var state = Serving.Offer(Own, "old").Offer(PlacementTable.Unused, "empty");

        Assert.Null(state.TableToFollow(hasLostTable: false));
        Assert.Null(state.TableToRetry);
        Assert.Null(state.OfferedHash);
    }

    [Fact]
    public void Refused_files_are_judged_by_each_table_only_if_a_table_can_end_the_refusal()
    {
        var refused = Refused(Restarted).Offer(Own, "hash");

        Assert.Null(refused.TableToFollow(hasLostTable: false));
        Assert.Same(Own, refused.TableToRetry);
        Assert.Same(Own, refused.TableToFollow(hasLostTable: true));
        Assert.Same(Own, refused.Judge(Table("other", "a"), null).TableToFollow(hasLostTable: false));
    }

    [Fact]
    public void Without_a_leader_only_a_restarted_member_of_a_fleet_resumes_and_only_after_a_wait()
    {
        var late = Rules.LiveFor + TimeSpan.FromTicks(1);
        var standalone = Restarted with { Saved = Own with { Addresses = ImmutableDictionary<string, string>.Empty } };

        Assert.Same(Own, Restarted.TableToResume(late, Rules));
        Assert.Null(Restarted.TableToResume(Rules.LiveFor, Rules));
        Assert.All([PartitionsState.Initial, Serving, Refused(Restarted), standalone], state => Assert.Null(state.TableToResume(late, Rules)));
    }

    [Fact]
    public void A_table_is_saved_again_if_it_is_new_or_its_save_has_failed()
    {
        Assert.Equal(TableSave.Unnecessary, Serving.SaveOf(Own, hasSaveFailed: false));
        Assert.Equal(TableSave.InBackground, Serving.SaveOf(Own, hasSaveFailed: true));
        Assert.Equal(TableSave.InBackground, Serving.SaveOf(Own with { Rows = [new() { Successor = "w2" }] }, hasSaveFailed: false));
        Assert.Equal(TableSave.Unnecessary, PartitionsState.Initial.SaveOf(new PlacementTable(), hasSaveFailed: true));
    }

    [Fact]
    public void A_table_that_is_about_to_change_is_saved_only_if_it_is_the_first()
    {
        PartitionRow[] rows = [new() { IsRecovering = true }, new() { Successor = "w2", IsPlanned = true }];

        foreach (var table in rows.Select(row => Own with { Rows = [Own.Rows[0], row] }))
        {
            Assert.Equal(TableSave.Skipped, Serving.SaveOf(table, hasSaveFailed: false));
            Assert.Equal(TableSave.Blocking, PartitionsState.Initial.SaveOf(table, hasSaveFailed: false));
        }
    }

    [Theory]
    [InlineData(false, true, false, true)]
    [InlineData(true, true, false, false)]
    [InlineData(true, true, true, false)]
    [InlineData(true, false, false, false)]
    [InlineData(true, false, true, true)]
    public void During_a_repair_a_worker_starts_only_if_it_needs_no_store_or_has_given_up_on_the_leader(
        bool isStoreUsed, bool isAnswered, bool isLeaderOverdue, bool starts) =>
        Assert.Equal(starts, Repairing(Serving).CheckStart(isStoreUsed, isAnswered, isLeaderOverdue).HasStarted);

    [Fact]
    public void A_later_repair_does_not_undo_the_start_and_refused_files_prevent_it()
    {
        static PartitionsState Answered(PartitionsState state) => state.CheckStart(isStoreUsed: true, isAnswered: true, isLeaderOverdue: false);

        Assert.True(Answered(Repairing(Answered(Serving))).HasStarted);
        Assert.False(Answered(Refused(Serving)).HasStarted);
    }

    [Fact]
    public void A_worker_is_expected_back_unless_it_is_evacuated_or_holds_no_partitions()
    {
        Assert.Equal(WorkerIntent.Staying, Serving.Intent(holds: true, isHandingOver: false));
        Assert.Equal(WorkerIntent.Stopping, Serving.Intent(holds: true, isHandingOver: true));
        Assert.Equal(WorkerIntent.Stopping, Refused(Serving).Intent(holds: true, isHandingOver: false));
        Assert.Equal(WorkerIntent.Leaving, Serving.Intent(holds: false, isHandingOver: true));
        Assert.Equal(WorkerIntent.Leaving, (Serving with { IsEvacuating = true }).Intent(holds: true, isHandingOver: true));
    }

    [Fact]
    public void Damaged_files_are_opened_again_after_they_have_changed_and_rested()
    {
        var watch = RepairWatch.OfDamaged(fingerprint: 1);

        Assert.False(watch.IsDue(1));
        Assert.False(watch.IsDue(2));
        Assert.True((watch with { Seen = 2 }).IsDue(2));
        Assert.True(PartitionsState.Initial.Repair.IsDue(1));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void In_any_sequence_of_tables_and_faults_no_store_is_mixed_with_another_or_set_aside_without_proof(int seed)
    {
        var random = new Random(seed);
        var verdicts = new HashSet<DirectoryVerdict>();
        for (var run = 0; run < 200; run++)
        {
            var worker = new ModelWorker();
            for (var step = 0; step < 40; step++)
            {
                worker.Step(random);
                verdicts.Add(worker.State.Verdict);
            }
        }

        Assert.Equal(Enum.GetValues<DirectoryVerdict>(), verdicts.Order());
    }

    /// <summary>A table with one partition per entry: the store of its replica, or null if its register is unknown.</summary>
    private static PlacementTable Table(string store, params string?[] replicas) => new()
    {
        Store = new StoreIdentity(store, replicas.Length),
        Rows = [.. replicas.Select(replica => new PartitionRow { Register = replica is null ? null : Register(replica) })],
        Addresses = new Dictionary<string, string> { ["w1"] = "127.0.0.1:7000" },
    };

    private static Ownership Register(string replica) => new(1, new ReplicaId("w2", "primary"), new ReplicaSet(1, 1, [new ReplicaId("w1", replica)]));

    private static PartitionsState Refused(PartitionsState state) => state with { Placed = new(state.Table, "refused", IsRefused: true) };

    private static PartitionsState Repairing(PartitionsState state) => state with { Placed = new(Own with { IsRepairing = true }, null, IsRefused: false) };

    /// <summary>Follows the decisions as the actor does, and checks them against what really is on its disk.</summary>
    private sealed class ModelWorker
    {
        private static readonly string[] Stores = ["red", "green", "blue"];

        // The fleet store whose data is on the disk. A register names its copy here by the same text.
        private string? _data;
        private bool _hasLostTable;
        private bool _isDamaged;

        public PartitionsState State { get; private set; } = PartitionsState.Initial;

        public void Step(Random random)
        {
            switch (random.Next(10))
            {
                case 0:
                    Restart(losesTable: random.Next(2) == 0);
                    break;
                case 1 when State.Phase != PartitionsPhase.Closed:
                    State = State.EngineFailed("no space");
                    break;
                case 2 when State.Phase != PartitionsPhase.Closed:
                    State = State.EngineDamaged("bad checksum");
                    _isDamaged = true;
                    break;
                case 3 when State.IsClosing:
                    Assert.Equal(_isDamaged, State.Phase == PartitionsPhase.ClosingAfterDamage);
                    State = Refused(State.Closed());
                    _isDamaged = false;
                    break;
                case 4 when State.IsRefused:
                    Follow(State.TableToRetry, random);
                    break;
                default:
                    State = random.Next(4) == 0 ? State.Offer(null, null) : State.Offer(RandomTable(random), "hash");
                    Follow(State.TableToFollow(_hasLostTable), random);
                    break;
            }

            Assert.Equal(State.IsClosing, State.Fault is not null);
        }

        private static PlacementTable RandomTable(Random random)
        {
            if (random.Next(6) == 0)
                return PlacementTable.Unused;
            var store = Stores[random.Next(Stores.Length)];
            var replicas = random.GetItems<string?>([store, "elsewhere", "elsewhere", null], 2);
            return Table(store, replicas) with { Replaces = random.Next(2) == 0 ? Stores[random.Next(Stores.Length)] : null };
        }

        private void Restart(bool losesTable)
        {
            _hasLostTable |= losesTable && _data is not null;
            _isDamaged = false;
            State = _hasLostTable ? Refused(PartitionsState.Initial) : PartitionsState.Initial with { Saved = State.Saved };
        }

        private void Follow(PlacementTable? table, Random random)
        {
            if (table is null)
                return;
            State = State.Judge(table, State.NeedsStoreIds(_hasLostTable) ? new HashSet<string> { _data! } : null);
            if (State.Verdict == DirectoryVerdict.Foreign)
                State = Refused(State);
            if (State.Verdict is DirectoryVerdict.Replaced or DirectoryVerdict.Unclaimed)
                SetAside(table, hasClosed: !State.IsClosing && random.Next(2) == 0);
            if (State.Verdict == DirectoryVerdict.Own)
                Apply(table);
        }

        private void SetAside(PlacementTable table, bool hasClosed)
        {
            Assert.NotNull(_data);
            Assert.NotNull(table.Store);
            if (_hasLostTable)
                Assert.All(table.Rows, row => Assert.DoesNotContain(_data, Assert.IsType<Ownership>(row.Register).Members.Select(member => member.Store)));
            else
                Assert.True(table.Replaces == _data && table.Store.Id != _data);
            if (!hasClosed)
                return;
            State = State.DirectorySetAside(saved: null);
            _data = null;
            _hasLostTable = false;
        }

        private void Apply(PlacementTable table)
        {
            Assert.True(_data is null || _data == table.Store?.Id, $"The table of {table.Store?.Id} was applied to the data of {_data}.");
            if (State.SaveOf(table, hasSaveFailed: false) is TableSave.Blocking or TableSave.InBackground)
            {
                State = State with { Saved = table };
                _hasLostTable = false;
            }

            if (State.IsOpenedBy(table))
            {
                Assert.Equal(table.Store, State.Saved?.Store);
                State = State.Opened();
                _data = table.Store!.Id;
            }

            State = State with { Placed = new(table, null, IsRefused: false) };
        }
    }
}
