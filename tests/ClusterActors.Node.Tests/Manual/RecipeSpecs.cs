using System.Reflection;
using ClusterActors.TestSupport;

namespace ClusterActors.Node.Tests.Manual;

/// <summary>Runs the C# blocks of a page as they are written.</summary>
/// <remarks>A file in the folder <c>Recipes</c> has the tests for the page of the same name. Its blocks are compiled together with the page's.</remarks>
public sealed class RecipeSpecs : IDisposable
{
    private static readonly string Recipes = Path.Combine(Repository.Root, "tests", "ClusterActors.Node.Tests", "Manual", "Recipes");

    private readonly ScratchFolder _folder = new();

    public static TheoryData<string> Pages => [.. new DirectoryInfo(Recipes).EnumerateFiles("*.md").Select(file => file.Name)];

    public void Dispose() => _folder.Dispose();

    [Theory]
    [Trait("Category", "Slow")]
    [MemberData(nameof(Pages))]
    public async Task The_recipes_of_a_page_pass_their_tests(string name)
    {
        var path = ManualPage.InDocs.Single(page => Path.GetFileName(page.Path) == name).Path;
        var text = await File.ReadAllTextAsync(Path.Combine(Repository.Root, path)) + "\n" + await File.ReadAllTextAsync(Path.Combine(Recipes, name));
        var assembly = Assembly.Load(await File.ReadAllBytesAsync(CSharpExampleSpecs.Compile(new ManualPage(path, text), _folder)));
        var tests = assembly.GetTypes().SelectMany(type => type.GetMethods()).Where(method => method.IsDefined(typeof(FactAttribute))).ToList();

        Assert.NotEmpty(tests);
        foreach (var test in tests)
            await (test.Invoke(Activator.CreateInstance(test.DeclaringType!), []) as Task ?? Task.CompletedTask);
    }
}
