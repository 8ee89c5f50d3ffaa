using System.Text.RegularExpressions;
using Mono.Cecil;

namespace ClusterActors.Architecture.Tests.Rules;

/// <summary>A folder uses only the folders of lower layers. Those of one layer do not use each other.</summary>
/// <param name="layers">The folders of each layer, from the lowest to the highest.</param>
/// <param name="folderOf">Returns the folder of a type at the top level; <see langword="null"/> for a type from elsewhere.</param>
internal sealed class LayerRule(IReadOnlyList<string[]> layers, Func<TypeReference, string?> folderOf)
{
    private readonly Dictionary<string, int> _heights =
        layers.Index().SelectMany(layer => layer.Item, (layer, folder) => (folder, layer.Index)).ToDictionary();

    /// <summary>Finds the uses in the compiled code of types.</summary>
    public IReadOnlyList<string> Violations(IEnumerable<TypeDefinition> types) =>
    [
        .. types.SelectMany(type => type.Uses().Select(Outermost), (type, used) => Check(type.Name, folderOf(type), used)).OfType<string>().Distinct(),
    ];

    /// <summary>Finds the uses of the constants of types in the text of a file. The compiler leaves no trace of those.</summary>
    public IReadOnlyList<string> ConstantViolations(SourceFile file, string folder, IEnumerable<TypeDefinition> types)
    {
        var code = string.Join('\n', file.Text.Split('\n').Where(line => !line.TrimStart().StartsWith("//", StringComparison.Ordinal)));
        return
        [
            .. types.Where(type => ConstantsOf(type).Any(name => Names(code, name)))
                .Select(type => Check(Path.GetFileName(file.Path), folder, type))
                .OfType<string>(),
        ];
    }

    private static TypeReference Outermost(TypeReference type) => type.DeclaringType is { } outer ? Outermost(outer) : type;

    private static IEnumerable<string> ConstantsOf(TypeDefinition type) =>
        type.WithNested().SelectMany(each => each.Fields).Where(field => field.IsLiteral).Select(field => $"{field.DeclaringType.Name}.{field.Name}");

    private static bool Names(string code, string name) => code.Contains(name, StringComparison.Ordinal) && Regex.IsMatch(code, $@"\b{Regex.Escape(name)}\b");

    private string? Check(string user, string? folder, TypeReference used) =>
        folder is not null && folderOf(used) is { } other && other != folder && _heights[other] >= _heights[folder]
            ? $"{folder}/{user} uses {other}/{used.Name}, which is not in a lower layer"
            : null;
}
