using System.ComponentModel;
using System.Text.Encodings.Web;
using System.Text.Json;
using ClusterActors.Client;
using ClusterActors.Protocol.Messages;
using ClusterActors.Web.Api;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebUtilities;

namespace ClusterActors.Web.Http;

/// <summary>An error response (RFC 9457).</summary>
internal sealed record Problem(
    [Description("The HTTP status.")] int Status,
    [Description("Its reason phrase.")] string Title,
    [Description("An error code from PROTOCOL.md section 3.")] string Code,
    [Description("What failed and what to do.")] string Detail,
    [Description("Id of a command that got no reply. Send it again to get the result.")] string? Seq = null,
    WireArray? Explain = null)
{
    public const string ContentType = "application/problem+json";

    // Relaxed escaping keeps the detail readable. It is safe because the body is never treated as HTML.
    private static readonly JsonSerializerOptions Options = new(ApiJson.Options) { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public static Task WriteAsync(HttpContext context, int status, string code, string detail) => Of(status, code, detail).WriteAsync(context);

    /// <summary>Converts a failure of the fleet. A refusal keeps the code and message of the manager or worker.</summary>
    public static Problem Of(FleetException failure) => failure switch
    {
        RequestRefusedException refusal => Of(StatusOf(refusal.Code), refusal.Code, refusal.Reason) with { Explain = WireArray.Of(refusal.Explanation) },
        PushException push => Of(StatusOf(push.Code), push.Code, push.Message),
        CommandUncertainException or AuthorityUncertainException or OrderUncertainException =>
            Of(StatusCodes.Status504GatewayTimeout, FailureCode.Timeout, failure.Message) with { Seq = (failure as CommandUncertainException)?.Seq },
        _ => Of(StatusCodes.Status503ServiceUnavailable, FailureCode.Unreachable, failure.Message),
    };

    public static Problem Of(string code, string detail) => Of(StatusOf(code), code, detail);

    public Task WriteAsync(HttpContext context)
    {
        context.Response.StatusCode = Status;
        return context.Response.WriteAsJsonAsync(this, Options, ContentType);
    }

    private static Problem Of(int status, string code, string detail) => new(status, ReasonPhrases.GetReasonPhrase(status), code, detail);

    private static int StatusOf(string code) => code switch
    {
        FailureCode.BadRequest or FailureCode.OutOfRange => StatusCodes.Status400BadRequest,
        FailureCode.NotAuthorized => StatusCodes.Status403Forbidden,
        FailureCode.UnknownNode or FailureCode.UnknownClient => StatusCodes.Status404NotFound,
        FailureCode.Conflict or FailureCode.PortInUse or FailureCode.DuplicateNode or FailureCode.Refused => StatusCodes.Status409Conflict,
        FailureCode.UnknownAction => StatusCodes.Status501NotImplemented,
        FailureCode.NoCapacity or FailureCode.NotAuthority or FailureCode.StaleEpoch or FailureCode.Unreachable => StatusCodes.Status503ServiceUnavailable,
        FailureCode.Timeout => StatusCodes.Status504GatewayTimeout,
        _ => StatusCodes.Status502BadGateway,
    };
}
