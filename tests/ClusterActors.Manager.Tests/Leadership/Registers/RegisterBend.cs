namespace ClusterActors.Manager.Tests.Leadership.Registers;

/// <summary>A rule of the registers that is bent, to see whether the simulation notices.</summary>
public enum RegisterBend
{
    None,

    /// <summary>A voter answers before what it took is on its disk.</summary>
    AnswersBeforeWriting,

    /// <summary>A voter that lost its registers says that it has all there are.</summary>
    WipedVoterIsWhole,

    /// <summary>A voter takes writes from a holder that was replaced.</summary>
    TakesFromAnyEpoch,

    /// <summary>Values of different epochs are compared by their revisions alone.</summary>
    EpochsDoNotCount,

    /// <summary>A holder answers when its epoch is over.</summary>
    AnswersAfterItsEpoch,

    /// <summary>A holder that forgot everything begins again at the same epoch.</summary>
    BeginsTwice,
}
