using System.Reflection;
using System.Reflection.Emit;
using System.Reflection.Metadata;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using ClusterActors.Rooms.Classes;
using ClusterActors.Rooms.Hosting;
using ClusterActors.Rooms.Json;
using ClusterActors.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace ClusterActors.Rooms.Tests;

/// <summary>The code before an edit is imitated by hiding a handler and a property from the first inspection.</summary>
public sealed class HotReloadSpecs
{
    public sealed record Note(string Text, string? Color = null);

    public sealed record Write(Note Note) : IRoomCall;

    public sealed record CountWrites : IRoomCall<int>;

    public sealed record Copy(Note Note);

    public sealed class CopyJob : IRoomJob<Copy>
    {
        public Task RunAsync(Copy input, RoomJobContext job, CancellationToken cancel) => Task.CompletedTask;
    }

    [Room("edited")]
    public sealed class NoteRoom : Room<Note>, IRoomView<Note>
    {
        private int _writes;

        public Note View(string? viewer) => State;

        public void Handle(Write call)
        {
            _writes++;
            Save(call.Note);
        }

        public int Handle(CountWrites call) => _writes;

        protected override Note Initial() => new("");
    }

    private RoomRuntime _runtime = null!;
    private bool _hasColor;

    [Fact]
    public void The_assembly_names_the_handler_that_dotnet_watch_calls()
    {
        var handler = Assert.Single(typeof(Room).Assembly.GetCustomAttributes<MetadataUpdateHandlerAttribute>()).HandlerType;

        Assert.NotNull(handler.GetMethod("UpdateApplication", BindingFlags.Public | BindingFlags.Static, [typeof(Type[])]));
    }

    [Fact]
    public async Task A_live_room_handles_a_new_call_and_keeps_its_fields()
    {
        await using var room = StartBeforeEdit();
        await room.CallAsync(new Write(new Note("milk")));
        Assert.Equal(RoomError.Unknown, (await Assert.ThrowsAsync<RoomException>(async () => await room.CallAsync(new CountWrites()))).Error);

        _runtime.ReloadCode();

        Assert.Equal(1, await room.CallAsync(new CountWrites()));
    }

    [Fact]
    public async Task A_new_property_reaches_the_state_the_view_and_the_input_of_a_job()
    {
        await using var room = StartBeforeEdit();
        await room.CallAsync(new Write(new Note("milk")));
        await room.GetViewAsync<Note>(null);
        var note = new Note("tea", "green");

        _hasColor = true;
        _runtime.ReloadCode();

        await room.CallAsync(new Write(note));
        Assert.Equal(note, await room.GetViewAsync<Note>(null));
        Assert.Equal(note, await room.GetStateAsync<Note>());
        Assert.Contains("green", System.Text.Encoding.UTF8.GetString(_runtime.Jobs.Serialize(new Copy(note)).Json), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("<Color>k__BackingField", null)]
    [InlineData("_color", "._color")]
    public void The_field_that_a_removed_property_leaves_behind_is_no_lost_value(string field, string? lost)
    {
        var builder = AssemblyBuilder.DefineDynamicAssembly(new AssemblyName("Edited"), AssemblyBuilderAccess.Run)
            .DefineDynamicModule("Edited").DefineType("Note", TypeAttributes.Public);
        builder.DefineField(field, typeof(string), FieldAttributes.Private);
        var type = builder.CreateType();
        var live = Activator.CreateInstance(type);
        type.GetField(field, RoomContracts.Declared)!.SetValue(live, "green");

        Assert.Equal(lost, new ValueComparer(JsonSerializerOptions.Default).Compare(live, Activator.CreateInstance(type))?.Path);
    }

    private TestRoom StartBeforeEdit()
    {
        return TestRoom.Start<NoteRoom>(services: services =>
        {
            var found = RoomClass.Of(typeof(NoteRoom));
            services.AddRoom<NoteRoom>().AddRoomJob<CopyJob>();
            services.Remove(services.Single(service => !service.IsKeyedService && (service.ImplementationInstance as RoomClass)?.Type == found.Type));
            services.AddSingleton(found with { Calls = found.Calls.Where(call => call.Key != nameof(CountWrites)).ToDictionary() });
            services.Configure<RoomOptions>(options =>
                options.Json = new(options.Json) { TypeInfoResolver = new DefaultJsonTypeInfoResolver().WithAddedModifier(HideColor) });
            services.Replace(ServiceDescriptor.Singleton(provider => _runtime = ActivatorUtilities.CreateInstance<RoomRuntime>(provider)));
        });
    }

    private void HideColor(JsonTypeInfo contract)
    {
        if (!_hasColor && contract.Type == typeof(Note))
            contract.Properties.Single(property => property.Name == "color").ShouldSerialize = (_, _) => false;
    }
}
