namespace ClusterActors.Rooms.Primitives;

/// <summary>The span that has caused a call or stored work. The names of both members are part of the stored format.</summary>
/// <remarks>It has neither baggage nor a trace state, because callers choose their content and size.</remarks>
/// <param name="Parent">The W3C <c>traceparent</c> of the span.</param>
/// <param name="Hops">How many one-way calls, alarms, jobs and projections lie between the trace's root and the span.</param>
internal sealed record TraceOrigin(string Parent, int Hops = 0)
{
    /// <summary>After this many hops, work begins a new trace with a link to the old one. The wire has four bits for the number.</summary>
    public const int MaxHops = 15;

    /// <summary>About how many bytes it takes in a record.</summary>
    public const int Bytes = 96;

    /// <summary>Returns the origin for work that links to the span, and does not join its trace.</summary>
    public TraceOrigin AsLink() => this with { Hops = MaxHops };
}
