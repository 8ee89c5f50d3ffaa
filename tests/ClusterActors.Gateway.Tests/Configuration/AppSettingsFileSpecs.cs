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
    [InlineData("{\n\"a\": 1\n\"b\": 2\n}", "line 3: it cannot be read as JSON: '\"' is invalid after a value.")]
    [InlineData("{\r\n// a comment\r\n\"a\": \"C:\\data\"\r\n}", "line 3: it cannot be read as JSON: 'd' is an invalid escapable character")]
    [InlineData("{\n\"a\": { \"b\": 1 },\n\"c\": 2,\n\"A:B\": 3\n}", "duplicate key 'A:B'")]
    [InlineData("\n[1]", "must be an object")]
    [InlineData(" \n", "does not contain any JSON")]
    public void An_invalid_file_is_reported_with_its_path_and_the_cause(string json, string cause)
    {
        var message = Assert.Throws<InvalidDataException>(() => Add(json)).Message;

        Assert.StartsWith($"{Path.Combine(_files.Root, "appsettings.json")}: ", message, StringComparison.Ordinal);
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
        Assert.Empty(_warnings);
    }

    [Fact]
    public void A_value_that_is_not_UTF8_gets_a_warning_with_its_key()
    {
        var path = Path.Combine(_files.Root, "appsettings.json");
        File.WriteAllText(path, "{\n\"name\": \"Émile\"\n}", Encoding.Latin1);

        AppSettingsFile.Add(_configuration, path, _warnings.Add);

        Assert.StartsWith($"{path}: The value of name is not valid UTF-8", Assert.Single(_warnings), StringComparison.Ordinal);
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

        Assert.Equal(staging, errors["clusterActors.worker.threads"]);
        Assert.Equal(basis, errors["clusterActors.wroker"]);
        Assert.Equal("IConfiguration clusterActors:worker:keepChanges", errors["clusterActors.worker.keepChanges"]);
    }

    [Fact]
    public void A_value_that_cannot_be_bound_is_located()
    {
        var path = Add("{\n\"Shop\": {\n\"Port\": \"http\"\n}\n}");

        var failure = Assert.Throws<InvalidOperationException>(() => _configuration.GetValue<int>("Shop:Port"));

        Assert.Equal(path, AppSettingsFile.LocateBindingError(_configuration, failure.Message));
    }
}
