using Microsoft.AspNetCore.SignalR;

namespace ClusterActors.SignalR.Client;

/// <summary>The error with which the server has ended a watch or a follow of a <see cref="RemoteRoom"/>. The stream is then opened again.</summary>
/// <remarks>You get it in <see cref="LiveOptions.OnError"/> and in <see cref="LiveStatus.Error"/>.</remarks>
/// <param name="message">A sentence that you can show to the user.</param>
/// <param name="code">The code.</param>
public sealed class StreamException(string message, string code) : HubException(message)
{
    /// <summary>The code of the error, such as <c>forbidden</c> or <c>not-found</c>.</summary>
    public string Code { get; } = code;

    /// <summary>Whether waiting alone does not help.</summary>
    internal bool IsRefusal { get; init; }

    /// <summary>The number of the oldest stored entry, if the requested ones are gone.</summary>
    internal long? FirstEntry { get; init; }
}
