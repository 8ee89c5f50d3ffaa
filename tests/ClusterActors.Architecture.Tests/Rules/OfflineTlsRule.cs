using Mono.Cecil;

namespace ClusterActors.Architecture.Tests.Rules;

/// <summary>
/// No certificate of a far end makes this program fetch something: .NET looks for its issuers and for revocations even where the program takes any
/// certificate, unless the policy of the chain says otherwise.
/// </summary>
internal static class OfflineTlsRule
{
    private const string Security = "System.Net.Security.Ssl";
    private const string Options = "AuthenticationOptions";
    private const string Policy = "System.Security.Cryptography.X509Certificates.X509ChainPolicy";
    private const string Chain = "System.Security.Cryptography.X509Certificates.X509Chain";

    public static IReadOnlyList<string> Violations(IEnumerable<TypeDefinition> types) =>
        [.. types.SelectMany(type => type.Bodies().SelectMany(Violations).Select(violation => $"{type.FullName} {violation}"))];

    private static IEnumerable<string> Violations(MethodDefinition method)
    {
        var calls = method.Body.Instructions.Select(instruction => instruction.Operand).OfType<MethodReference>().ToList();
        if (calls.Count(IsNewOptions) > calls.Count(call => call.Name == "set_CertificateChainPolicy"))
            yield return $"makes TLS options without a CertificateChainPolicy (in {method.Name})";
        if (calls.Count(call => IsNew(call, Policy)) > calls.Count(call => call.Name == "set_DisableCertificateDownloads"))
            yield return $"makes a chain policy without DisableCertificateDownloads (in {method.Name})";
        if (calls.Any(call => call.DeclaringType.FullName == Chain && call.Name is ".ctor" or "Create"))
            yield return $"builds a chain of its own (in {method.Name})";
        if (calls.Any(IsAuthenticationWithoutOptions))
            yield return $"begins TLS without options (in {method.Name})";
    }

    private static bool IsNew(MethodReference call, string type) => call.Name == ".ctor" && call.DeclaringType.FullName == type;

    private static bool IsNewOptions(MethodReference call) =>
        IsNew(call, $"{Security}Client{Options}") || IsNew(call, $"{Security}Server{Options}");

    private static bool IsAuthenticationWithoutOptions(MethodReference call) =>
        call.DeclaringType.FullName == $"{Security}Stream"
        && call.Name.Contains("AuthenticateAs", StringComparison.Ordinal)
        && !call.Parameters[0].ParameterType.Name.EndsWith(Options, StringComparison.Ordinal)
        && call.Parameters[0].ParameterType.Name != "ServerOptionsSelectionCallback"; // It returns options, which are checked where they are made.
}
