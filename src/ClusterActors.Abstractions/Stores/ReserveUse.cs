namespace ClusterActors.Actors.Data;

/// <summary>How much of <c>store.reserve</c> a put may use when the disk is full (rule B17). The numbers are sent between workers.</summary>
internal enum ReserveUse
{
    /// <summary>Nothing: the put is refused.</summary>
    None = 0,

    /// <summary>Half of what removals may use. It is for a put that may lead to removals, and must not use up their space if it does not.</summary>
    Half = 1,

    /// <summary>As much as a removal. It is for a put that is a step of removing data.</summary>
    Full = 2,
}

/// <summary>A fleet store with a reserve on its disks.</summary>
internal interface IHasReserve
{
    /// <summary>Returns a view whose puts may use the reserve.</summary>
    IFleetStore Using(ReserveUse use);
}
