using System.Reflection.PortableExecutable;
using System.Xml.Linq;

namespace ClusterActors.PackageTests;

/// <summary>The project files of the templates work with the separate steps of a Dockerfile or a pipeline.</summary>
/// <remarks>An empty program stands in for their code and packages, because precompiling those takes a minute.</remarks>
public class TemplatePublishSpecs
{
    [Theory]
    [InlineData("web/Shop-1.csproj", "restore", "--no-restore", true)]
    [InlineData("web/Shop-1.csproj", "build -c Release", "--no-build", false)]
    [InlineData("handler/Shop-1/Shop-1.csproj", "restore", "--no-restore", true)]
    public Task A_template_is_published_after_a_separate_step(string template, string step, string option, bool isPrecompiled) =>
        PublishAsync(template, isPrecompiled, step, $"publish {option} -o app");

    [Theory]
    [InlineData("web/Shop-1.csproj", "build -p:DeployOnBuild=true -p:WebPublishMethod=FileSystem -p:PublishUrl=app -p:PublishDir=app/")]
    [InlineData("handler/Shop-1/Shop-1.csproj", "msbuild -restore -t:Publish -p:PublishDir=app/")]
    public Task MSBuild_publishes_a_template_without_a_platform(string template, string command) => PublishAsync(template, isPrecompiled: false, command);

    private static async Task PublishAsync(string template, bool isPrecompiled, params string[] commands)
    {
        using var folder = new ScratchFolder();
        var project = XDocument.Load(Path.Combine(Repository.Root, "templates/content", template));
        project.Descendants("PackageReference").Remove();
        project.Save(Path.Combine(folder.Path, "Shop.csproj"));
        await File.WriteAllTextAsync(Path.Combine(folder.Path, "Program.cs"), "Console.WriteLine();");

        foreach (var command in commands)
            await Programs.DotnetAsync(folder.Path, command.Split(' '));

        using var published = new PEReader(File.OpenRead(Path.Combine(folder.Path, "app/Shop.dll")));
        Assert.Equal(isPrecompiled, published.PEHeaders.CorHeader!.ManagedNativeHeaderDirectory.Size > 0);
    }
}
