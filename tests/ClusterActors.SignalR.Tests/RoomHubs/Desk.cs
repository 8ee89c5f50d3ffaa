using System.Collections.Immutable;
using System.ComponentModel.DataAnnotations;
using System.Text.Json;
using System.Text.Json.Serialization;
using ClusterActors.RoomHubs;
using ClusterActors.Rooms;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Microsoft.FSharp.Collections;
using Microsoft.FSharp.Core;

namespace ClusterActors.SignalR.Tests.RoomHubs;

/// <summary>An application with the values that JSON could change. Its call <c>Form</c> returns what the room has received, without the nulls.</summary>
public sealed class Desk() : RoomHubSite(AddRooms, app => app.MapRoomHub("/rooms", Offer))
{
    [Flags]
    public enum Alerts
    {
        None = 0,
        Mail = 1,
        Phone = 4,
    }

    public sealed record Contact(string Name)
    {
        public string Caption => $"Dear {Name}";

        public int Visits { get; private init; }
    }

    public sealed record Card(string Name)
    {
        public string Caption => $"Dear {Name}";
    }

    public abstract record Channel;

    public record Mail(string Address) : Channel;

    public sealed record SignedMail(string Address) : Mail(Address);

    public sealed record Letter(Card To) : Channel;

    [JsonPolymorphic(TypeDiscriminatorPropertyName = "kind")]
    [JsonDerivedType(typeof(Charge), 1)]
    public abstract record Position;

    public sealed record Charge(int Amount) : Position;

    public abstract record Change<TItem, TNote>(ImmutableList<TItem> Items, TNote Note);

    public abstract record ListChange<TItem>(ImmutableList<TItem> Items, string? Note) : Change<TItem, string?>(Items, Note);

    public sealed record Labels(ImmutableList<string> Items, string? Note) : ListChange<string>(Items, Note);

    public sealed class Tags : List<string>;

    public sealed record Complaint([property: JsonIgnore(Condition = JsonIgnoreCondition.WhenReading)] bool IsUrgent);

    public record Rating([Range(1, 5)] long Stars, [property: StringLength(3, ErrorMessage = "Keep it short.")] string? Text = null);

    public sealed record Review(long Stars) : Rating(Stars);

    public sealed record Period(int From, int To) : IValidatableObject
    {
        public IEnumerable<ValidationResult> Validate(ValidationContext validationContext) =>
            validationContext.GetRequiredService<IOptionsSnapshot<RoomOptions>>() is not null && From > To ? [new("It ends before it begins.")] : [];
    }

    public sealed record Form(
        long? Id,
        [property: JsonNumberHandling(JsonNumberHandling.WriteAsString | JsonNumberHandling.AllowReadingFromString)] long? Serial,
        decimal? Amount,
        double? Mass,
        JsonElement? Raw,
        Contact? Contact,
        Card? Card,
        Channel? Channel,
        Mail? Mail,
        Charge? Charge,
        Labels? Labels,
        Tags? Tags,
        Dictionary<DayOfWeek, int>? Hours,
        Alerts? Alerts,
        [property: JsonConverter(typeof(JsonStringEnumConverter))] DayOfWeek? Day,
        Complaint? Complaint,
        Dictionary<string, Rating[]>? Ratings,
        Review? Review,
        Period? Period,
        (int Rank, Rating Rating)? Ranked,
        FSharpOption<string[]>? Notes,
        FSharpOption<Card>? Greeting,
        FSharpOption<Rating>? Vote,
        [Range(1, 5)] FSharpOption<int>? Grade,
        FSharpValueOption<float>[]? Weights,
        FSharpMap<string, float>? Prices) : IRoomQuery<Form>;

    /// <summary>Its property creates objects without end, as in libraries for geometry.</summary>
    public sealed class Area
    {
        private Area? _envelope;

        public Area Envelope => _envelope ??= new();
    }

    public sealed record Rate([Range(1, 5)] int Stars) : IRoomCall<int>;

    public sealed record Ticket(long Id, double Mass, JsonElement? Raw = null);

    public sealed record Open(Ticket Ticket) : IRoomCall;

    public sealed record Reopen : IRoomCall<Ticket>;

    [Room("desk")]
    public sealed class DeskRoom : Room<Ticket>, IRoomView<Ticket>
    {
        public Ticket View(string? viewer) => State;

        public Form Handle(Form form) => form;

        public int Handle(Rate rate) => rate.Stars;

        public void Handle(Open open)
        {
            Save(open.Ticket);
            History.Append(State);
        }

        public Ticket Handle(Reopen reopen)
        {
            History.Append(State);
            return State;
        }

        protected override Ticket Initial() => new(0, 0);
    }

    public static void AddRooms(WebApplicationBuilder builder) => builder.Services.AddRoom<DeskRoom>().AddSignalR()
        .AddJsonProtocol(json => json.PayloadSerializerOptions.DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull);

    public static void Offer(RoomOffers offer) => offer.Room<DeskRoom>(RoomIds.Any).Call<Form>().Call<Reopen>().View().History<Ticket>()
        .Call((int stars, PageCaller _) => new Rate(stars)).Call((Area _, PageCaller _) => new Open(new(7, 0)));

    /// <summary>Saves a ticket in a new room, and returns the room.</summary>
    public async Task<IRoomRef> OpenAsync(Ticket ticket)
    {
        var room = App.Services.GetRequiredService<IRooms>().Get<DeskRoom>(Guid.NewGuid().ToString());
        await room.CallAsync(new Open(ticket));
        return room;
    }
}
