using System.IO.Enumeration;
using ClusterActors.TestSupport;
using Markdig;
using Markdig.Extensions.AutoIdentifiers;
using Markdig.Renderers.Html;
using Markdig.Syntax;
using Markdig.Syntax.Inlines;

namespace ClusterActors.Node.Tests.Manual;

/// <summary>A fenced code block.</summary>
/// <param name="Line">The line of the page on which its code starts, from 1.</param>
/// <param name="Code">Its content.</param>
/// <param name="Comment">The HTML comment directly above it, or an empty string.</param>
internal sealed record Example(int Line, string Code, string Comment);

/// <summary>A Markdown file, parsed as GitHub does.</summary>
/// <param name="path">Its path from the root of the repository, with forward slashes.</param>
/// <param name="text">Its content.</param>
internal sealed class ManualPage(string path, string text)
{
    private static readonly MarkdownPipeline Pipeline =
        new MarkdownPipelineBuilder().UsePipeTables().UseAutoIdentifiers(AutoIdentifierOptions.GitHub).Build();

    // Git ignores these folders. The tests do not ask Git, so that they also run in a source archive.
    private static readonly string[] Ignored =
        [".git", ".vs", ".idea", "artifacts", "bin", "obj", "node_modules", "packages", "TestResults", "BenchmarkDotNet.Artifacts"];

    private readonly MarkdownDocument _document = Markdown.Parse(text, Pipeline);

    /// <summary>The full path of every file of the repository.</summary>
    public static IReadOnlyList<string> Files { get; } =
    [
        .. new FileSystemEnumerable<string>(Repository.Root, (ref entry) => entry.ToFullPath(), new() { RecurseSubdirectories = true, AttributesToSkip = 0 })
        {
            ShouldIncludePredicate = (ref entry) => !entry.IsDirectory,
            ShouldRecursePredicate = (ref entry) => !Ignored.Contains(entry.FileName.ToString()),
        }
        .Order(StringComparer.Ordinal),
    ];

    /// <summary>Every Markdown file of the repository.</summary>
    public static IReadOnlyList<ManualPage> All { get; } =
    [
        .. Files.Where(file => file.EndsWith(".md", StringComparison.Ordinal))
            .Select(file => new ManualPage(System.IO.Path.GetRelativePath(Repository.Root, file).Replace('\\', '/'), File.ReadAllText(file))),
    ];

    /// <summary>The pages in the folder <c>docs</c>.</summary>
    public static IEnumerable<ManualPage> InDocs => All.Where(page => page.Path.StartsWith("docs/", StringComparison.Ordinal));

    public string Path => path;

    /// <summary>The targets of its links and images.</summary>
    public IEnumerable<string> Links => _document.Descendants<LinkInline>().Select(link => link.Url ?? "");

    /// <summary>The anchors of its headings.</summary>
    public IEnumerable<string?> Anchors => _document.Descendants<HeadingBlock>().Select(heading => heading.GetAttributes().Id);

    /// <summary>Its texts in backticks.</summary>
    public IEnumerable<string> CodeSpans => _document.Descendants<CodeInline>().Select(span => span.Content);

    public static ManualPage At(string path) => All.Single(page => page.Path == path);

    public IEnumerable<Example> Examples(string language) =>
        from block in _document.Descendants<FencedCodeBlock>()
        where block.Info == language
        let above = block.Parent!.TakeWhile(sibling => sibling != block).LastOrDefault() as HtmlBlock
        select new Example(block.Line + 2, block.Lines.ToString(), above?.Lines.ToString().Trim() ?? "");
}
