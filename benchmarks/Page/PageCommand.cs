using System.CommandLine;
using System.Text.RegularExpressions;
using Cluster.Benchmarks.Results;

namespace Cluster.Benchmarks.Page;

/// <summary>Writes the tables and the chart of the performance page, and the figures of the READMEs, from the stored results.</summary>
internal static partial class PageCommand
{
    private const string Page = "docs/reference/performance.md";

    /// <summary>The rows of the READMEs' table, in order. Each is the range of a peer's ratios in the workloads with a prefix.</summary>
    private static readonly (string Table, string Workloads, string Peer)[] Headlines =
    [
        ("locks", "", "DistributedLock.Redis"),
        ("registers", "strong write", "etcd"),
        ("transfers", "", "Orleans on PostgreSQL"),
        ("sql", "", "DuckDB"),
        ("training", "", "scikit-learn"),
    ];

    public static Command Create()
    {
        var check = new Option<bool>("--check") { Description = "Write nothing, and fail if a file differs from the results." };
        var list = new Option<string[]>("--list")
        {
            Description = "Print the commands that measure these tables, or all tables.",
            AllowMultipleArgumentsPerToken = true,
            Arity = ArgumentArity.ZeroOrMore,
        }.AcceptOnlyFromAmong([.. PageTables.All.Select(table => table.Name)]);
        var command = new Command("page", $"Writes the tables of {Page} from benchmarks/figures.json.") { check, list };
        command.SetAction(arguments =>
            arguments.GetResult(list) is null ? Write(arguments.GetValue(check)) : List(arguments.GetValue(list) ?? []));
        return command;
    }

    private static int List(string[] names)
    {
        foreach (var command in (names is [] ? PageTables.All : names.Select(Find)).SelectMany(table => table.Commands))
            Console.WriteLine(command);

        return 0;
    }

    private static int Write(bool isCheck)
    {
        var results = ResultFile.Read(Path.Combine(Repository.Root, "benchmarks/figures.json"));
        var stale = new (string File, string Text)[]
        {
            (Page, WithTables(Read(Page), results)),
            ("docs/images/ratios.svg", RatioChart.Draw(PageTables.All.Where(table => table.Layout == PageLayout.Peers), results)),
            ("README.md", WithHeadlines(Read("README.md"), results)),
            ("README.zh-CN.md", WithHeadlines(Read("README.zh-CN.md"), results)),
        }.Where(output => Read(output.File) != output.Text).ToList();
        foreach (var (file, text) in stale)
        {
            if (isCheck)
                Console.Error.WriteLine($"{file} differs from benchmarks/figures.json. Run: dotnet run --project benchmarks -- page");
            else
                File.WriteAllText(Path.Combine(Repository.Root, file), text);
        }

        return isCheck && stale.Count > 0 ? 1 : 0;
    }

    private static string Read(string file) => File.ReadAllText(Path.Combine(Repository.Root, file)).ReplaceLineEndings("\n");

    private static PageTable Find(string name) =>
        Array.Find(PageTables.All, table => table.Name == name) ?? throw new InvalidOperationException($"PageTables has no table {name}.");

    private static string WithTables(string page, List<BenchmarkResult> results)
    {
        var shown = Table().Matches(page).Select(table => table.Groups["name"].Value);
        if (PageTables.All.Select(table => table.Name).Except(shown).FirstOrDefault() is { } missing)
            throw new InvalidOperationException($"{Page} lacks a table. Add the line | `{missing}` | where it belongs.");

        var setups = PageTables.All.SelectMany(table => table.ResultsIn(results), (table, result) => (result.Setup, table.Name))
            .Distinct().GroupBy(one => one.Setup, one => $"`{one.Name}`").ToList();
        var lines = setups.Select(setup => $"> {(setups.Count > 1 ? $"{string.Join(", ", setup)}: " : "")}{setup.Key}\n");
        page = Setup().Replace(page, _ => string.Join(">\n", lines));
        return Table().Replace(page, table => Find(table.Groups["name"].Value).ToMarkdown(results));
    }

    private static string WithHeadlines(string readme, List<BenchmarkResult> results)
    {
        if (HeadlineRange().Count(readme) != Headlines.Length)
            throw new InvalidOperationException($"The table of figures in each README needs {Headlines.Length} rows that end in a range.");

        var row = 0;
        return HeadlineRange().Replace(readme, range =>
        {
            var (table, workloads, peer) = Headlines[row++];
            var ratios = Find(table).Ratios(results)
                .Where(ratio => ratio.Own == "Cluster" && ratio.Peer.StartsWith(peer, StringComparison.Ordinal))
                .Where(ratio => ratio.Workload.StartsWith(workloads, StringComparison.Ordinal))
                .Select(ratio => ratio.Value).ToList();
            return $"| {Figure.Format(ratios.Min(), 2)} {range.Groups["to"]} {Figure.Format(ratios.Max(), 2)} |";
        });
    }

    [GeneratedRegex(@"^\| `(?<name>[a-z-]+)`.*\n(\|.*\n)*", RegexOptions.Multiline)]
    private static partial Regex Table();

    /// <summary>The page's only quotation names the build and the machine.</summary>
    [GeneratedRegex(@"(^>.*\n)+", RegexOptions.Multiline)]
    private static partial Regex Setup();

    [GeneratedRegex(@"\| [\d.]+ (?<to>to|至) [\d.]+ \|$", RegexOptions.Multiline)]
    private static partial Regex HeadlineRange();
}
