namespace ClusterActors.Rooms.Requests;

/// <summary>The calls that one run of a request makes to rooms, as that request and those calls know them. Thread-safe.</summary>
internal interface INestedCalls
{
    /// <summary>Whether one of the calls may have taken effect, or still may.</summary>
    bool MayHaveEffects { get; }

    /// <summary>Whether a target remembers a read, and none of the calls has changed anything. See <see cref="Keys.ReadRounds"/>.</summary>
    bool HaveOnlyRead { get; }

    /// <summary>Notes that one of the calls has ended, and has certainly changed nothing.</summary>
    void NoteNoEffect();

    /// <summary>Notes that a target has replied with <see cref="RoomReply.HasOnlyRead"/>.</summary>
    void NoteRead();

    /// <summary>Notes that the outer request cannot run again once its turn is durable.</summary>
    void Settle();

    /// <summary>Lets the targets forget the keys early, if the outer request is settled. Call it when its turn is durable.</summary>
    void Release();
}
