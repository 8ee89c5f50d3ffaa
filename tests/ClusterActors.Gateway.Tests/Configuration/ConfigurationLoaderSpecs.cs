using Akka.Configuration;
using Akka.Configuration.Hocon;
using ClusterActors.ActorTestKit;
using ClusterActors.Core.Configuration;

namespace ClusterActors.Gateway.Tests.Configuration;

public class ConfigurationLoaderSpecs
{
    public class Layers
    {
        [Fact]
        public void A_file_overrides_the_defaults_and_set_overrides_the_file()
        {
            var settings = Loading.Text(
                "clusterActors { worker { threads = 2, readerWriters = 2 } }", "worker.threads=3").Settings;

            Assert.Equal(3, settings.Worker.Threads);
            Assert.Equal(2, settings.Worker.ReaderWriters);
            Assert.Equal(10_000, settings.Worker.MaxClientCount);
        }

        [Fact]
        public void The_last_set_wins() => Assert.Equal(4, Loading.Sets("worker.threads=3", "worker.threads=4").Worker.Threads);

        [Theory]
        [InlineData("worker.threads=5")]
        [InlineData("clusterActors.worker.threads=5")]
        [InlineData("worker.threads = \"5\"")]
        public void A_set_names_its_key_with_or_without_the_section(string set) =>
            Assert.Equal(5, Loading.Sets(set).Worker.Threads);

        [Fact]
        public void A_set_can_hold_an_equals_sign_and_be_empty()
        {
            Assert.Equal(
                "a.B, a, Version=1.0.0.0", Loading.Sets("worker.handler=a.B, a, Version=1.0.0.0").Worker.Handler);
            Assert.Equal("box-9292", Loading.Sets("node=").Node);
        }
    }

    public class Include
    {
        [Fact]
        public void An_include_path_is_relative_to_the_including_file()
        {
            using var files = new TemporaryFiles();
            files.Write("shared/base.hocon", "include \"deeper/limits.hocon\"\nclusterActors.worker.threads = 2");
            files.Write("shared/deeper/limits.hocon", "clusterActors.worker { threads = 1, maxClientCount = 50 }");
            var file = files.Write("node.hocon", "include \"shared/base.hocon\"\nclusterActors.worker.readerWriters = 3");

            var worker = Loading.File(file, []).Settings.Worker;

            Assert.Equal((2, 3, 50), (worker.Threads, worker.ReaderWriters, worker.MaxClientCount));
        }

        [Fact]
        public void An_include_can_appear_inside_a_section()
        {
            using var files = new TemporaryFiles();
            files.Write("worker.inc", "threads = 9");
            var file = files.Write("node.hocon", "clusterActors { worker { include \"worker.inc\"\n readerWriters = 1 } }");

            Assert.Equal(9, Loading.File(file, []).Settings.Worker.Threads);
        }

        [Theory]
        [InlineData("include file(\"shared/base.hocon\")")]
        [InlineData("include required(\"shared/base.hocon\")")]
        [InlineData("include required( file( \"shared/base.hocon\" ) ) # all of it")]
        [InlineData("include\n  \"shared/base.hocon\", clusterActors.worker.readerWriters = 1")]
        public void The_include_forms_of_the_HOCON_specification_are_accepted(string include)
        {
            using var files = new TemporaryFiles();
            files.Write("shared/base.hocon", "clusterActors.worker.threads = 2");

            Assert.Equal(2, Loading.File(files.Write("node.hocon", include), []).Settings.Worker.Threads);
        }

        [Fact]
        public void An_included_file_can_substitute_values_of_the_including_file()
        {
            using var files = new TemporaryFiles();
            files.Write("base.hocon", "zone = north\nclusterActors.node = ${zone}-${number}");
            files.Write("worker.inc", "maxThreads = 9\nthreads = ${maxThreads}\nreaderWriters = ${number}"); // its own names first
            var file = files.Write("node.hocon", "include \"base.hocon\"\nzone = south\nnumber = 7\nclusterActors.worker { include \"worker.inc\", maxThreads = 12 }");

            var settings = Loading.File(file, []).Settings;

            Assert.Equal(("south-7", 12, 7), (settings.Node, settings.Worker.Threads, settings.Worker.ReaderWriters));
        }

        [Fact]
        public void Nested_includes_that_exceed_the_size_limit_are_an_error()
        {
            using var files = new TemporaryFiles();
            files.Write("many.hocon", string.Concat(Enumerable.Repeat("include \"large.hocon\"\n", 20)));
            files.Write("large.hocon", $"#{new string('x', 100_000)}");
            var file = files.Write("node.hocon", "include \"many.hocon\"");

            Assert.EndsWith(
                "large.hocon the configuration exceeds the size limit of 1MiB.",
                Assert.Single(Loading.Errors(() => Loading.File(file, []))).Sentence,
                StringComparison.Ordinal);
        }

        [Fact]
        public void Including_a_missing_file_is_an_error_at_the_line_of_the_include()
        {
            using var files = new TemporaryFiles();
            var file = files.Write("node.hocon", "\n\ninclude \"absent.hocon\"");

            var error = Assert.Single(Loading.Errors(() => Loading.File(file, [])));

            Assert.Equal($"{file} line 3", error.Source);
            Assert.Contains("absent.hocon cannot be read", error.Sentence, StringComparison.Ordinal);
        }

        [Fact]
        public void A_circular_include_is_an_error()
        {
            using var files = new TemporaryFiles();
            var file = files.Write("node.hocon", "include \"./other.hocon\"");
            files.Write("other.hocon", "include \"node.hocon\"");

            Assert.EndsWith(
                "node.hocon includes itself: node.hocon, which includes other.hocon, which includes node.hocon.", Assert.Single(Loading.Errors(() => Loading.File(file, []))).Sentence, StringComparison.Ordinal);
        }

        [Fact]
        public void An_error_in_an_included_file_names_that_file()
        {
            using var files = new TemporaryFiles();
            files.Write("base.hocon", "\nclusterActors.worker.threads = none");
            var file = files.Write("node.hocon", "include \"base.hocon\"");

            Assert.EndsWith(
                "base.hocon line 2", Assert.Single(Loading.Errors(() => Loading.File(file, []))).Source, StringComparison.Ordinal);
        }
    }

    public class Akka
    {
        [Fact]
        public void The_akka_section_is_passed_to_Akka_and_set_can_override_it()
        {
            var akka = Loading.Text(
                """
                akka {
                  loglevel = DEBUG
                  loggers = ["A.B, A", "C.D, C"]
                  actor.deployment { "/a/*" { router = round-robin-pool } }
                }
                """,
                "akka.loglevel=WARNING").Akka;

            Assert.Equal("WARNING", akka.GetString("akka.loglevel"));
            Assert.Equal(["A.B, A", "C.D, C"], akka.GetStringList("akka.loggers"));
            Assert.Equal("round-robin-pool", akka.GetString("akka.actor.deployment.\"/a/*\".router"));
        }

        [Theory]
        [InlineData("x = 5 seconds")]
        [InlineData("x = on")]
        [InlineData("x = null")]
        [InlineData("x = \"a \\\"b\\\"\"")]
        [InlineData("x = [1, 2] [3]")]
        [InlineData("x = []")]
        [InlineData("x = [[a], [b, c]]")]
        [InlineData("x = [{ y = 1 }, { y = 2, z = [3] }]")]
        [InlineData("x { y = 1 }\nx { z = 2 }")]
        [InlineData("x { y { } }")]
        public void Values_in_the_akka_section_are_parsed_as_Akka_parses_them(string text)
        {
            var ours = Loading.Text($"akka {{\n{text}\n}}").Akka;
            var theirs = ConfigurationFactory.ParseString($"akka {{\n{text}\n}}");

            Assert.Equal(Describe(theirs.Root), Describe(ours.Root));
        }

        private static string Describe(HoconValue value) =>
            value.IsObject() ? $"{{{string.Join(", ", value.GetObject().Items.OrderBy(item => item.Key, StringComparer.Ordinal).Select(item => $"{item.Key}: {Describe(item.Value)}"))}}}"
            : value.IsArray() ? $"[{string.Join(", ", value.GetArray().Select(Describe))}]"
            : value.GetString() is { } text ? $"'{text}'" : "null";

        [Fact]
        public void The_Akka_configuration_is_empty_by_default() => Assert.True(Loading.File(null, []).Akka.IsEmpty);
    }

    public class AFile
    {
        [Fact]
        public void A_missing_file_is_an_error_that_names_the_file()
        {
            var error = Assert.Single(Loading.Errors(() => Loading.File("/no/such/node.hocon", [])));

            Assert.StartsWith("/no/such/node.hocon: the file /no/such/node.hocon cannot be read: ", error.Sentence, StringComparison.Ordinal);
        }

        [Fact]
        public void A_syntax_error_is_reported_with_its_line()
        {
            using var files = new TemporaryFiles();
            var file = files.Write("node.hocon", "clusterActors {\n  worker {\n    threads = 1\n}\n");

            Assert.Equal(
                $"{file} line 1: the '{{' opened here is never closed.",
                Assert.Single(Loading.Errors(() => Loading.File(file, []))).Sentence);
        }

        [Theory]
        [InlineData("")]
        [InlineData("# clusterActors { clustersRole = 1 }\n\n")]
        [InlineData("zone = north\n")]
        public void A_file_without_settings_is_an_error(string text) => Assert.EndsWith(
            "node.hocon: the file contains no settings and may be truncated; to use the defaults, omit the file or write clusterActors { }.",
            Assert.Single(Loading.Errors(() => Loading.Text(text))).Sentence,
            StringComparison.Ordinal);

        [Fact]
        public void A_file_with_an_empty_section_keeps_the_defaults() => Assert.Empty(Loading.Text("clusterActors { }").Settings.Changed);

        [Fact]
        public void Invalid_UTF8_is_refused_with_its_line_unless_it_is_in_a_comment()
        {
            using var files = new TemporaryFiles();
            var file = files.Write("node.hocon", "");
            System.IO.File.WriteAllBytes(file, [.. "clusterActors {\n  dataDirectory = "u8, 0xCA, 0xFD, (byte)'\n', (byte)'}']);

            Assert.Equal(
                $"{file} line 2: the text is not valid UTF-8; save the file as UTF-8.",
                Assert.Single(Loading.Errors(() => Loading.File(file, []))).Sentence);

            System.IO.File.WriteAllBytes(file, [.. "clusterActors {\n  node = w1 # "u8, 0xCA, 0xFD, (byte)'\n', (byte)'}']);
            Assert.Equal("w1", Loading.File(file, []).Settings.Node);
        }

        [Theory]
        [InlineData("utf-16", "\r\n", "")]
        [InlineData("utf-8", "\r", "")]
        [InlineData("utf-8", "\r\n", "\u001A")]
        public void A_file_with_a_byte_order_mark_and_other_line_endings_is_read(string encoding, string lineEnd, string fileEnd)
        {
            using var files = new TemporaryFiles();
            var file = files.Write("node.hocon", "");
            var text = "# 我的服务器\nclusterActors {\n dataDirectory = 数据\n}\n".ReplaceLineEndings(lineEnd) + fileEnd;
            System.IO.File.WriteAllText(file, text, System.Text.Encoding.GetEncoding(encoding));

            Assert.Equal(Path.Combine(files.Root, "数据"), Loading.File(file, []).Settings.DataDirectory);
        }
    }

    public class NamesOfOnesOwn
    {
        [Fact]
        public void Custom_variables_are_substituted_and_set_can_override_them()
        {
            const string text = "zone = north, fleet { size = 4, name = f1 }\nclusterActors { node = ${zone}-1, worker.threads = ${fleet.size} }";

            Assert.Equal(("north-1", 4), (Loading.Text(text).Settings.Node, Loading.Text(text).Settings.Worker.Threads));
            Assert.Equal("south-1", Loading.Text(text, "zone=south").Settings.Node);
        }

        [Fact]
        public void An_unused_variable_causes_a_warning()
        {
            var settings = Loading.Text("zone = north\nclusterActors.node = w1").Settings;

            Assert.Contains(
                ConfigurationSummary.Warnings(settings),
                warning => warning.StartsWith("No ${...} refers to zone (", StringComparison.Ordinal) && warning.EndsWith("node.hocon line 1), so it has no effect. Settings belong in clusterActors { ... }.", StringComparison.Ordinal));
        }

        [Theory]
        [InlineData("clusteractors { host = a, clustersHost = ${clusteractors.host} }", "clusterActors")]
        [InlineData("clusterActors { }, Akka { loglevel = DEBUG, stdout-loglevel = ${Akka.loglevel} }", "akka")]
        public void A_section_name_in_the_wrong_case_is_an_error_with_a_suggestion(string text, string meant) =>
            Assert.Equal($"this section is unknown (did you mean {meant}?)", Assert.Single(Loading.Errors(() => Loading.Text(text))).Problem);

        [Fact]
        public void A_setting_outside_clusterActors_is_an_error_with_a_suggestion() => Assert.Equal(
            ["this key is unknown (did you mean clusterActors.port?)", "this section is unknown (did you mean clusterActors.worker?)"],
            Loading.Errors(() => Loading.Text("port = 9191\nworker { threads = 4 }")).Select(error => error.Problem));
    }

    public class Additions
    {
        [Theory]
        [InlineData("port += 9091", "9090,9091")] // to the default
        [InlineData("port = 7070\nport += 7071\nport += 7072", "7070,7071,7072")]
        [InlineData("port = \"7070,7071\"\nport += 7072", "7070,7071,7072")]
        [InlineData("port = ${clusterActors.port} [7072]", "9090,7072")]
        [InlineData("port.0 = 7070, port.1 = 7071", "7070,7071")]
        [InlineData("port = null", "9090")]
        public void A_list_can_be_appended_to_set_by_index_or_reset(string text, string ports) =>
            Assert.Equal(ports, string.Join(',', Loading.Text($"clusterActors {{\n{text}\n}}").Settings.Ports));

        [Fact]
        public void Set_can_append_to_a_list() => Assert.Equal([9090, 9091], Loading.Sets("port+=9091").Ports);
    }

    public class Null
    {
        [Theory]
        [InlineData("node = null")]
        [InlineData("node = w1, node = null")]
        [InlineData("worker = null")]
        [InlineData("worker = null, worker { threads = 0 }")]
        public void Null_resets_a_setting_to_its_default(string text) => Assert.Empty(Loading.Text($"clusterActors {{ {text} }}").Settings.Changed);

        [Fact]
        public void Quoted_null_is_a_string() => Assert.Equal("null", Loading.Text("clusterActors.node = \"null\"").Settings.Node);
    }

    public class Words
    {
        [Theory]
        [InlineData("on", true)]
        [InlineData("true", true)]
        [InlineData("Yes", true)]
        [InlineData("TRUE", true)]
        [InlineData("1", true)]
        [InlineData("off", false)]
        [InlineData("false", false)]
        [InlineData("No", false)]
        [InlineData("0", false)]
        public void Booleans_accept_on_off_true_false_yes_no_1_and_0(string word, bool isOn)
        {
            Assert.Equal(isOn, Loading.Sets($"akkaMember={word}").AkkaMember);
            Assert.Equal(isOn, Loading.Sets($"clustersSwitch={word}").ClustersSwitch);
        }

        [Theory]
        [InlineData("5s", 5_000)]
        [InlineData("5 seconds", 5_000)]
        [InlineData("1 Second", 1_000)]
        [InlineData("5000 ms", 5_000)]
        [InlineData("5000 milliseconds", 5_000)]
        [InlineData("1.5 minutes", 90_000)]
        [InlineData("2 min", 120_000)]
        [InlineData("1 hour", 3_600_000)]
        public void Durations_accept_short_and_long_unit_names(string time, int milliseconds) =>
            Assert.Equal(milliseconds, Loading.Sets($"report.interval={time}").Report.Interval.TotalMilliseconds);

        [Theory]
        [InlineData("64MiB", 64 << 20)]
        [InlineData("64 mebibytes", 64 << 20)]
        [InlineData("64m", 64 << 20)] // one letter as in java -Xmx64m
        [InlineData("64M", 64 << 20)]
        [InlineData("65536k", 64 << 20)]
        [InlineData("64MB", 64_000_000)]
        [InlineData("64 megabytes", 64_000_000)]
        [InlineData("64000 KB", 64_000_000)]
        [InlineData("64000000", 64_000_000)]
        [InlineData("64000000 B", 64_000_000)]
        public void Size_units_are_powers_of_two_or_ten_as_in_HOCON(string size, int bytes) =>
            Assert.Equal(bytes, Loading.Sets($"store.memory={size}").Store.Memory);

        [Fact]
        public void A_changed_size_is_also_shown_in_bytes() =>
            Assert.Equal("64MB (64000000 bytes)", Assert.Single(Loading.Sets("store.memory=64MB").Changed).Value);

        [Theory]
        [InlineData("worker.threads=\" 4 \"", 4)]
        [InlineData("worker.threads=4.0", 4)]
        [InlineData("worker.threads=2e1", 20)]
        public void Whole_numbers_accept_quoted_decimal_and_exponent_forms(string set, int threads) => Assert.Equal(threads, Loading.Sets(set).Worker.Threads);

        [Fact]
        public void Choices_are_case_insensitive() =>
            Assert.Equal((BindScope.Any, "chat"), (Loading.Sets("bind=ANY").Bind, Loading.Sets("worker.handler=Chat").Worker.Handler));
    }

    public class Differences
    {
        [Fact]
        public void A_changed_setting_is_listed_with_its_default_and_its_source()
        {
            var settings = Loading.Sets("worker.threads=4", "port=[7070, 7071]");

            Assert.Equal(
                [
                    new ChangedSetting("port", "[7070, 7071]", "[9090]", "--set port=[7070, 7071]"),
                    new ChangedSetting("worker.threads", "4", "0", "--set worker.threads=4"),
                ],
                settings.Changed);
        }

        [Fact]
        public void A_default_value_in_another_notation_is_not_listed_as_changed() =>
            Assert.Empty(Loading.Sets("report.interval=1000ms", "connection.outputLimit=4096KiB", "port=9090").Changed);
    }
}
