using System.Text.RegularExpressions;

namespace ClusterActors.SignalR.Tests.Released;

/// <summary>A wrong result of released versions, with the edits that turn their recordings into the right result.</summary>
/// <param name="Releases">The versions, separated by spaces.</param>
/// <param name="WrongResult">What users got.</param>
/// <param name="Edits">A pattern for the names of observations, a pattern for their wrong part, and its replacement.</param>
public sealed record Correction(string Releases, string WrongResult, params (string Names, string Wrong, string Right)[] Edits)
{
    private const string All = "^.*$";
    private const string Problem = "application/problem+json";
    private const string Funds = """{"title":"Conflict","status":409,"detail":"The balance is too low.","code":"funds","mayHaveHappened":false}""";
    private const string Events = """data: 1\n\nevent: refused\ndata: {"detail":"The balance is too low.","code":"funds"}\n\n""";
    private const string InvalidId = """{"title":"Bad Request","status":400,"detail":"The room id '' must have 1-256 bytes of UTF-8"""
        + """ without control characters.","code":"invalid-id","mayHaveHappened":false}""";

    private const string Reconnects = "reconnects after The hub could not accept the connection because of an error on the server. Connect again.";
    private const string StaysAway = "stays away after Connection closed with an error.";
    private const string LoggedBySignalR = "HubConnectionHandler ErrorDispatchingHubEvent";

    private static readonly Correction[] OfEndpoints =
    [
        new("0.11", "Middleware took a refusal for a success, so a refused order was committed and kept its cookie.",
            ("^site-with-hubs, .*(refusal|events) .*: application", "the unit of work commits", ""),
            ("^site-with-hubs, refusal .*: client", "Set-Cookie ", ""),
            ("^site-with-hubs, refusal behind (.*Handler|a lambda): client", @"\[", "[Cache-Control Pragma "),
            ("^site-with-hubs, (refusal|events) behind (a catch-all|compression): log", "^$", "WalletsController  RoomException (Error)")),
        new("0.11", "A missing member claimed that nothing had happened, without a proof.",
            ("^site-with-hubs, refusal .*: client", "}$", ""","mayHaveHappened":false}""")),
        new("0.11 0.12", "A refusal or an invalid id counted as a failure of the server.",
            ("^site.*refusal behind (nothing|a catch-all|compression): client", "^500 .*", $"409 {Problem} [X-Request] {Funds}"),
            ("^site.*refusal behind UseExceptionHandler: client", "^500 .*", $"409 {Problem} [Cache-Control Pragma X-Request] {Funds}"),
            ("^site.*invalid-id .*: client", "^500 .*", $"400 {Problem} [X-Request] {InvalidId}"),
            ("^site.*events .*: client", "^aborted$", $"200 text/event-stream [X-Request] {Events}"),
            ("^site.*(refusal|events|invalid-id) .*: log", "(, )?Kestrel ApplicationError .*", ""),
            ("^site.*refusal behind UseExceptionHandler: log", "^ExceptionHandlerMiddleware .*", "")),
        new("0.11 0.12", "The refusal of a controller had no body.",
            ("^site.*controller-refusal .*: client", "^409  .*", $"409 {Problem} [X-Request] {Funds}")),
        new("0.12", "The error handler of an application without hubs did not run.",
            ("^site-without-hubs, refusal behind (IExceptionHandler|a lambda): client",
                All, """402 application/json [Cache-Control Pragma] {"error":"funds"}"""),
            ("^site-without-hubs, refusal behind a lambda: log", "^$", "ExceptionHandlerMiddleware UnhandledException RoomException (Error)")),
        new("0.12", "A refusal lost the headers of middleware.",
            ("^site.*: client", @"(?<=^40[09] \S+ )\[\]", "[X-Request]"),
            ("^site.*: client", @"(?<=^409 .*)Pragma\]", "Pragma X-Request]")),
    ];

    private static readonly Correction[] OfHubs =
    [
        new("0.11", "An early filter took a refusal for a success, so it could neither roll back nor reword it.",
            ("a refusal behind (early|quoting) filter: application", "^$", "the filter catches RoomException"),
            ("an outage behind (early|quoting) filter: application", ", ", ", the filter catches RoomException, "),
            ("a refusal behind quoting filter: client", "The balance", "Sorry. The balance"),
            ("call .* quoting filter: client", @"^(.*) \(funds\)", "HubException: An unexpected error occurred invoking 'Pay' on the server. $1"),
            ("a refusal behind quoting filter: log", "^$", "DefaultHubDispatcher FailedInvokingHubMethod HubException (Error)")),
        new("0.11", "A filter's own error counted as a proof that nothing had happened.",
            ("a refusal behind (quoting|late|per-hub) filter: client", "may=false", "may=true")),
        new("0.12", "A filter for unexpected errors hid the reason of a refusal.",
            ("call with a refusal behind early filter: client", All, "HubException: The balance is too low. (funds)"),
            ("command with a refusal behind early filter: client", All, "The balance is too low. code=funds may=false"),
            ("a refusal behind early filter: log", All, "")),
        new("0.11 0.12", "Behind a filter, a command lost its code, and ended in an outage.",
            ("command with a refusal .*: client", "code= ", "code=funds "),
            ("command with an outage .*: client", "^.* code= .*", "paid"),
            ("command with an outage .*: application", "RoomException$", "RoomException, an attempt")),
        new("0.11", "A client with wrong credentials reconnected for ever.",
            ("connect with a wrong key: client", Reconnects, StaysAway),
            ("connect with a wrong key: log", "HubHandler ", LoggedBySignalR)),
        new("0.12", "An exception of an unknown type, as from a driver during an outage, ended a client for good.",
            ("connect with (a bug|an ArgumentException): client", StaysAway, Reconnects),
            ("connect with (a bug|an ArgumentException|outage): log", LoggedBySignalR, "HubHandler "),
            ("connect with outage: client", "refused", "live"),
            ("connect with outage: application", "an attempt", "an attempt, an attempt")),
        new("0.11", "A refused stream with its own reader class failed with an invalid cast.",
            ("CountInOwnReader .* a refusal: client", All, "HubException: No funds. (funds)"),
            ("CountInOwnReader .* a refusal: log", All, "")),
        new("0.12", "A follower stopped after a deletion.", ("follow through a deletion: client", "error$", "new")),
    ];

    private static readonly Correction[] OfText =
    [
        new("0.11", "Chinese took twice its size.", ("^handler, Chinese", @"\\u4E2D", "中")),
        new("0.12", "A user's text could end the script of a page.",
            ("^(handler, markup|site.*, (reply|entry)|site-without-hubs, view)", WalletRoom.Markup, @"\u003C/script\u003E\u0026\u0027")),
    ];

    /// <summary>Returns what an observation of a release must be now.</summary>
    public static string Apply(string release, string name, string recorded) => OfEndpoints.Concat(OfHubs).Concat(OfText)
        .Where(correction => correction.Releases.Split(' ').Contains(release))
        .SelectMany(correction => correction.Edits)
        .Where(edit => Regex.IsMatch(name, edit.Names))
        .Aggregate(recorded, (text, edit) => Regex.Replace(text, edit.Wrong, edit.Right));
}
