using Mono.Cecil;

namespace ClusterActors.Architecture.Tests;

/// <summary>The assemblies of a program. References resolve only in its folder and in the shared frameworks, as they do at run time.</summary>
internal sealed class ProgramFolder : IAssemblyResolver
{
    private readonly string _path;
    private readonly string[] _searched;
    private readonly Dictionary<string, AssemblyDefinition?> _read = [];

    public ProgramFolder(string path)
    {
        _path = path;
        Type[] ofFrameworks = [typeof(object), typeof(Microsoft.AspNetCore.Http.HttpContext)];
        _searched = [path, .. ofFrameworks.Select(type => Path.GetDirectoryName(type.Assembly.Location)!)];
    }

    /// <summary>Lists the types and members that an assembly uses. The runtime itself supplies the methods of arrays.</summary>
    public IEnumerable<MemberReference> ReferencesOf(string assembly) => Read(assembly)?.MainModule is { } module
        ? module.GetMemberReferences().Where(member => !member.DeclaringType.IsArray).Concat(module.GetTypeReferences())
        : [];

    /// <summary>Lists the references that would fail at run time, each as <c>assembly: member</c>.</summary>
    public IReadOnlyList<string> FindUnresolved() =>
    [
        .. from file in Directory.GetFiles(_path, "*.dll")
           let assembly = Path.GetFileNameWithoutExtension(file)
           from reference in ReferencesOf(assembly)
           where reference.Resolve() is null
           select $"{assembly}: {reference.FullName}",
    ];

    public AssemblyDefinition? Resolve(AssemblyNameReference name) => Read(name.Name);

    public AssemblyDefinition? Resolve(AssemblyNameReference name, ReaderParameters parameters) => Read(name.Name);

    public void Dispose()
    {
        foreach (var assembly in _read.Values)
            assembly?.Dispose();
    }

    private AssemblyDefinition? Read(string name)
    {
        if (_read.TryGetValue(name, out var known))
            return known;
        var file = _searched.Select(folder => Path.Combine(folder, $"{name}.dll")).FirstOrDefault(File.Exists);
        try
        {
            return _read[name] = file is null ? null : AssemblyDefinition.ReadAssembly(file, new ReaderParameters { AssemblyResolver = this });
        }
        catch (BadImageFormatException)
        {
            // A native library of Windows.
            return null;
        }
    }
}
