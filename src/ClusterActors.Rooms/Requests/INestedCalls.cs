namespace ClusterActors.Rooms.Requests;

/// <summary>The calls that one run of a request makes to rooms, as that request knows them. Thread-safe.</summary>
internal interface INestedCalls
{
    /// <summary>Whether one of the calls, or one of an earlier run, may have taken effect or still may.</summary>
    bool MayHaveEffects { get; }

    /// <summary>Notes that the outer request cannot run again once its turn is durable.</summary>
    void Settle();

    /// <summary>Lets the targets forget the keys early, if the outer request is settled. Call it when its turn is durable.</summary>
    void Release();
}

/// <summary>Takes the outcome of one of those calls, before the code that has made it continues. Thread-safe.</summary>
internal interface INestedCall
{
    /// <param name="reply">The final reply, if there is one.</param>
    /// <param name="mayHaveEffects">Whether the call may have changed any room, or still may.</param>
    void End(RoomReply? reply, bool mayHaveEffects);
}
