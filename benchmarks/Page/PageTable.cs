using System.CommandLine.Parsing;
using System.Text.RegularExpressions;
using Cluster.Benchmarks.Results;

namespace Cluster.Benchmarks.Page;

/// <summary>The speed of one of Cluster's contenders divided by a peer's, in the same run.</summary>
internal sealed record Ratio(string Workload, string Own, string Peer, double Value);

/// <summary>A table of the performance page, with a row for each workload.</summary>
/// <param name="Name">Identifies the table in the page and on the command line.</param>
/// <param name="Title">Says what the cells are.</param>
/// <param name="Measures">The measures to show. Contenders are compared by the first.</param>
/// <param name="Commands">The benchmarks that measure them.</param>
internal sealed record PageTable(string Name, string Title, string[] Measures, params string[] Commands)
{
    public PageLayout Layout { get; init; }

    /// <summary>A regular expression for the workloads to show.</summary>
    public string Workloads { get; init; } = "";

    /// <exception cref="InvalidOperationException">A command has no result.</exception>
    public List<BenchmarkResult> ResultsIn(List<BenchmarkResult> all) =>
    [
        .. Commands.Select(command => string.Join(' ', CommandLineParser.SplitCommandLine(command))).Select(command =>
            all.Find(result => result.Command == command)
                ?? throw new InvalidOperationException($"'{command}' has no figures. Run benchmarks/measure {Name}.")),
    ];

    public IEnumerable<Ratio> Ratios(List<BenchmarkResult> all) =>
        from row in Rows(all)
        let speeds = row.Where(figure => figure.Measure == Measures[0])
        from peer in speeds.Where(figure => !figure.IsOwn)
        from own in speeds.Where(figure => figure.IsOwn)
        select new Ratio(row.Key, own.Contender, peer.Contender, own.SpeedOver(peer));

    public string ToMarkdown(List<BenchmarkResult> all)
    {
        var cells = Rows(all).SelectMany(row => Layout == PageLayout.Measures ? ByMeasure(row) : ByContender(row)).ToList();
        var columns = cells.Select(cell => cell.Column).Distinct().ToList();
        var rows = cells.GroupBy(cell => cell.Row)
            .Select(row => Line(row.Key, columns.Select(column => row.FirstOrDefault(cell => cell.Column == column).Text)));
        var rule = $"|{string.Concat(Enumerable.Repeat("---|", columns.Count + 1))}\n";
        return string.Concat([Line($"`{Name}`{(Title is "" ? "" : ": ")}{Title}", columns), rule, .. rows]);

        static string Line(string first, IEnumerable<string?> others) =>
            $"| {first} |{string.Concat(others.Select(text => text is null ? " |" : $" {text} |"))}\n";
    }

    /// <summary>Groups by workload within each command, because only the figures of one run can be compared.</summary>
    private IEnumerable<IGrouping<string, Figure>> Rows(List<BenchmarkResult> all) => ResultsIn(all).SelectMany(result => result.Figures
        .Where(figure => Measures.Contains(figure.Measure) && Regex.IsMatch(figure.Workload, Workloads))
        .OrderBy(figure => Array.IndexOf(Measures, figure.Measure))
        .GroupBy(figure => figure.Workload));

    private static IEnumerable<(string Row, string Column, string Text)> ByMeasure(IGrouping<string, Figure> row) =>
        from figure in row
        where figure.Contender == row.Last().Contender
        select (row.Key, figure.Unit is "" or "/s" ? figure.Measure : $"{figure.Measure}, {figure.Unit}", Figure.Format(figure.Median));

    private IEnumerable<(string Row, string Column, string Text)> ByContender(IGrouping<string, Figure> row)
    {
        var first = row.First();
        foreach (var own in row.GroupBy(figure => figure.Contender))
        {
            var speed = own.First();
            var isCompared = speed != first && speed.Measure == Measures[0];
            var texts = own.Select(figure => Measures.Length == 1 ? Figure.Format(figure.Median) : figure.WithUnit()).ToArray();
            texts[0] += isCompared ? $" ({Figure.Format(first.SpeedOver(speed), 2)}×)" : "";
            yield return (row.Key, own.Key, string.Join(", ", texts));
        }
    }
}

/// <summary>What the columns of a table are.</summary>
internal enum PageLayout
{
    /// <summary>Cluster and its peers. Their ratios are in the chart.</summary>
    Peers,

    /// <summary>Contenders that are not peers.</summary>
    Variants,

    /// <summary>The measures of the last contender.</summary>
    Measures,
}
