using System.Text.Json;

namespace ClusterActors.SignalR.Client;

/// <summary>The options of the streams of a <see cref="RemoteRoom"/>, and of the methods in <see cref="HubConnectionLiveExtensions"/>.</summary>
public sealed class LiveOptions
{
    /// <summary>Called for each failure, which includes a lost or refused connection. The default writes a line to standard error.</summary>
    /// <remarks>It runs while your loop waits for its next item. If it throws, the operation ends with that exception.</remarks>
    public Action<Exception> OnError { get; init; } = failure => Console.Error.WriteLine($"ClusterActors: {failure.Message}");

    /// <summary>The number of the last entry of a history that you already have. The default is 0.</summary>
    public long After { get; init; }

    /// <summary>Begins a history with this number of its newest entries, from 1 to 1,000, unless <see cref="After"/> is set. The default is all.</summary>
    public int? Last
    {
        get;
        init => field = value is null or (>= 1 and <= 1000) ? value : throw new ArgumentOutOfRangeException(nameof(Last), value, "Choose from 1 to 1000.");
    }

    /// <summary>
    /// Called when the next entries of a history are no longer stored, with the number at which it continues. If you have already seen
    /// that number, another history begins, as after a deletion or a change of the login, so clear what you have. Without this callback,
    /// <see cref="OnError"/> is called, and the entries of another room are withheld.
    /// </summary>
    public Action<long>? OnTrimmed { get; init; }

    /// <summary>Deserializes views, and entries that arrive as JSON. The default is <see cref="JsonSerializerOptions.Web"/> with fields.</summary>
    /// <remarks>A <see cref="RemoteRoom"/> uses its own options, unless you set or change these.</remarks>
    public JsonSerializerOptions Json
    {
        get => ChosenJson ??= new(DefaultJson);
        init => ChosenJson = value;
    }

    internal static JsonSerializerOptions DefaultJson { get; } = new(JsonSerializerOptions.Web) { IncludeFields = true };

    internal JsonSerializerOptions? ChosenJson { get; private set; }
}
