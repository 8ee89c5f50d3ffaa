using System.Text;
using ClusterActors.Actors.Configuration;
using ClusterActors.Core.Configuration;
using Microsoft.Extensions.Configuration;

namespace ClusterActors.Gateway.Tests.Configuration;

public sealed class AppSettingsFileSpecs : IDisposable
{
    private readonly TemporaryFiles _files = new();
    private readonly ConfigurationManager _configuration = new();
    private readonly List<string> _warnings = [];

    public void Dispose()
    {
        _configuration.Dispose();
        _files.Dispose();
    }

    private string Add(string json, string name = "appsettings.json")
    {
        var path = _files.Write(name, json);
        AppSettingsFile.Add(_configuration, path, _warnings.Add);
        return path;
    }

    [Theory]
    [InlineData("{\n\"a\": 1\n\"b\": 2\n}", 3, "Expected either ',', '}', or ']'.")]
    [InlineData("{\r\n// a comment\r\n\"a\": \"C:\\data\"\r\n}", 3, "'d' is an invalid escapable character")]
    [InlineData("{\n\"a\": 'b'\n}", 2, "''' is an invalid start of a value.")]
    [InlineData("{\n\"a\": {\n\"b\": 1\n}", 4, "There is an open JSON object or array that should be closed.")]
    [InlineData("{\n\"a\": 1\n}\n}", 4, "Expected end of data.")]
    [InlineData("{\n\"a\": { \"b\": 1 },\n\"c\": 2,\n\"A:B\": 3\n}", 4, "The key A:B is already set in line 2.")]
    [InlineData("{\n\"a\": \"\\ud800\"\n}", 2, "surrogate")]
    [InlineData("\n[1]", 2, "must be one JSON object")]
    [InlineData(" \n", 1, "The file is empty.")]
    [InlineData("{\0\n\0}\0", 1, "Save it as UTF-8.")] // UTF-16 without a byte order mark
    public void An_invalid_file_is_reported_with_line_and_cause(string json, int line, string cause)
    {
        var message = Assert.Throws<InvalidDataException>(() => Add(json)).Message;

        Assert.StartsWith($"{Path.Combine(_files.Root, "appsettings.json")} line {line}: ", message, StringComparison.Ordinal);
        Assert.Contains(cause, message, StringComparison.Ordinal);
        Assert.DoesNotContain("LineNumber", message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    public void Comments_trailing_commas_and_byte_order_marks_are_accepted(string encoding)
    {
        var path = Path.Combine(_files.Root, "appsettings.json");
        File.WriteAllText(path, "{ /* a */\r\n\"name\": \"Émile\", // b\r\n}", Encoding.GetEncoding(encoding));

        AppSettingsFile.Add(_configuration, path, _warnings.Add);

        Assert.Equal("Émile", _configuration["name"]);
        Assert.Equal(2, AppSettingsFile.LocatorOf(_configuration)("name")?.Line);
        Assert.Empty(_warnings);
    }

    [Fact]
    public void Text_that_is_not_UTF8_gets_a_warning_with_its_line()
    {
        var path = Path.Combine(_files.Root, "appsettings.json");
        File.WriteAllText(path, "{\n\"name\": \"Émile\"\n}", Encoding.Latin1);

        AppSettingsFile.Add(_configuration, path, _warnings.Add);

        Assert.StartsWith($"{path} line 2: The text is not UTF-8", Assert.Single(_warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void A_wrong_setting_of_the_node_is_reported_where_the_value_comes_from()
    {
        var basis = Add("""
            {
              "ClusterActors": {
                "worker": { "threads": "many", "keepChanges": "perhaps" },
                "wroker": {
                  "threads": 2
                }
              }
            }
            """);
        var staging = Add("{\n\"ClusterActors:Worker:Threads\": \"more\"\n}", "appsettings.Staging.json");
        _configuration.AddInMemoryCollection([new("ClusterActors:worker:keepChanges", "maybe")]);

        var errors = Assert.Throws<ConfigurationException>(() => ConfigurationLoader.Load(_configuration)).Errors.ToDictionary(error => error.Key, error => error.Source);

        Assert.Equal($"{staging} line 2", errors["clusterActors.worker.threads"]);
        Assert.Equal($"{basis} line 4", errors["clusterActors.wroker"]);
        Assert.Equal("IConfiguration clusterActors:worker:keepChanges", errors["clusterActors.worker.keepChanges"]);
    }

    [Fact]
    public void A_value_that_cannot_be_bound_is_located()
    {
        var path = Add("{\n\"Shop\": {\n\"Port\": \"http\"\n}\n}");

        var failure = Assert.Throws<InvalidOperationException>(() => _configuration.GetValue<int>("Shop:Port"));

        Assert.Equal($"{path} line 3", AppSettingsFile.LocateBindingError(_configuration, failure.Message).ToString());
    }
}
