using System.Net;

namespace ClusterActors.Abstractions.Handlers;

/// <summary>The details of an HTTP request that are needed to present it to ASP.NET Core.</summary>
/// <param name="Query">The query as it was sent, without the question mark.</param>
/// <param name="IsEncrypted">Whether the client uses TLS, to this node or to a trusted proxy.</param>
/// <param name="NegotiatedPath">The hub's path if this is SignalR's negotiate request, which opens no connection; otherwise null.</param>
/// <param name="IsFromUnlistedPage">
/// Whether a page of another host has made the request, and <c>security.allowedOrigins</c> does not name it.
/// </param>
/// <param name="HasLease">Whether a manager has allocated the client to this worker.</param>
/// <param name="LocalAddress">The address at which the request has arrived.</param>
internal sealed record HttpOpening(string Query, bool IsEncrypted, string? NegotiatedPath, bool IsFromUnlistedPage, bool HasLease, IPAddress LocalAddress);
