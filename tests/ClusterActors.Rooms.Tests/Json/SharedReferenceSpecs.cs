using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using ClusterActors.Rooms.Json;
using ClusterActors.Testing;
using Microsoft.FSharp.Core;

namespace ClusterActors.Rooms.Tests;

/// <summary>A state cannot have two references to one mutable object, because they would come back as two objects.</summary>
public class SharedReferenceSpecs
{
    private sealed record Patient
    {
        public int Dose { get; set; }
    }

    private sealed class Ward
    {
        public List<Patient> Patients { get; } = [];

        public Patient? Current { get; set; }
    }

    private sealed class IndexedWard : IJsonOnDeserialized
    {
        private Patient? _first;

        public List<Patient> Patients { get; } = [];

        public void OnDeserialized() => _first = Patients[0];

        public bool HasFirst() => _first is not null;
    }

    /// <summary>A record as F# compiles it, with a field that is not read-only.</summary>
    [CompilationMapping(SourceConstructFlags.RecordType)]
    private sealed class Suit(string name)
    {
        public string Name => name;
    }

    private sealed record Pair<T>(T First, T Second);

    private sealed record Card(string Name, IReadOnlyList<string> Tags, ImmutableList<int> Marks, int[] Extras);

    private sealed record Bed(int Number, Patient Patient);

    private union Visitor(Patient, bool);

    private sealed record Admit(bool KeepsReference) : IRoomCall;

    [Room("ward")]
    private sealed class WardRoom : Room<Ward>
    {
        public void Handle(Admit call)
        {
            State.Patients.Add(new());
            State.Current = call.KeepsReference ? State.Patients[^1] : new();
        }

        protected override Ward Initial() => new();
    }

    [Fact]
    public async Task The_save_fails_and_names_both_paths()
    {
        await using var room = TestRoom.Start<WardRoom>();
        await room.CallAsync(new Admit(KeepsReference: false));

        var failure = await Assert.ThrowsAsync<RoomException>(() => room.CallAsync(new Admit(KeepsReference: true)));

        Assert.Contains("Ward.Current is the same mutable object as Ward.Patients[1]", failure.Message, StringComparison.Ordinal);
        Assert.False(failure.MayHaveHappened);
        Assert.Single((await room.GetStateAsync<Ward>())!.Patients);
    }

    [Fact]
    public void Each_kind_of_mutable_object_is_found()
    {
        List<int> list = [1];
        var bed = new Bed(1, new());

        AssertRefused(Twice(new List<int>()));
        AssertRefused(Twice(new int[1]));
        AssertRefused(Twice(new byte[1]));
        AssertRefused(Twice(new Dictionary<string, int>()));
        AssertRefused(Twice(new Queue<int>()));
        AssertRefused(Twice(new JsonObject()));
        AssertRefused(Twice(bed));
        AssertRefused(Twice<Visitor>(new Patient()));
        AssertRefused(Twice<IReadOnlyList<Patient>>([new()]));
        AssertRefused(Twice(ImmutableArray.Create(new Patient())));
        AssertRefused(Tuple.Create<List<int>, IReadOnlyList<int>>(list, list));
        AssertRefused(new Dictionary<string, Bed> { ["a"] = bed, ["b"] = bed with { Number = 2 } });
    }

    [Fact]
    public void What_cannot_change_may_be_shared()
    {
        var card = new Card("Ace", new List<string> { "red" }, [1], []);

        Assert.NotEmpty(Write(Twice(card)));
        Assert.NotEmpty(Write(Twice(new Suit("Hearts"))));
        Assert.NotEmpty(Write(Twice(Array.Empty<Patient>())));
        Assert.NotEmpty(Write(Twice(ImmutableHashSet.Create(1))));
        Assert.NotEmpty(Write(new List<IReadOnlyList<string>> { card.Tags, card.Tags }));
        Assert.NotEmpty(Write(new List<Card> { card, card with { Name = "King" } }));
    }

    [Fact]
    public void A_reference_that_is_restored_may_be_shared()
    {
        var ward = new IndexedWard { Patients = { new() } };
        ward.OnDeserialized();
        var patient = new Patient();
        var preserving = new JsonSerializerOptions(JsonSerializerOptions.Web) { ReferenceHandler = ReferenceHandler.Preserve };

        Assert.True(ward.HasFirst());
        Assert.NotEmpty(Write(ward));
        Assert.NotEmpty(Write(new Ward { Patients = { patient }, Current = patient }, preserving));
    }

    [Fact]
    public void A_call_may_share_a_mutable_object() =>
        Assert.NotEmpty(new JsonCarrier(new RoomJson(JsonSerializerOptions.Web, []), typeof(Pair<HashSet<int>>), "call").Write(Twice(new HashSet<int>())));

    private static Pair<T> Twice<T>(T value) => new(value, value);

    private static void AssertRefused<T>(T state) =>
        Assert.Contains("is the same mutable object as", Assert.ThrowsAny<Exception>(() => Write(state)).Message, StringComparison.Ordinal);

    private static byte[] Write<T>(T state, JsonSerializerOptions? options = null) =>
        new JsonCarrier(new RoomJson(options ?? JsonSerializerOptions.Web, []), typeof(T), "state", checksEveryValue: true).Write(state);
}
