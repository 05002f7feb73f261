using System.Security;
using Cluster.Benchmarks.Results;

namespace Cluster.Benchmarks.Page;

/// <summary>Draws ratios as SVG on a logarithmic axis, with a line for each table and peer. A loss differs in color and in shape.</summary>
internal static class RatioChart
{
    private const int Width = 820, Table = 10, Peer = 125, Left = 320, Right = 715, Top = 50, LineHeight = 19;
    private const string Win = "#0072b2", Loss = "#c44d00";

    public static string Draw(IEnumerable<PageTable> tables, List<BenchmarkResult> results)
    {
        var lines = tables.SelectMany(table => table.Ratios(results).GroupBy(ratio => ratio.Peer).Index(), (table, peer) =>
            (Table: peer.Index == 0 ? table.Name : "", Peer: peer.Item.Key, Ratios: peer.Item.Select(one => one.Value).Order().ToList()))
            .ToList();
        var low = (int)Math.Floor(Math.Log10(Math.Min(0.1, lines.Min(line => line.Ratios[0]))));
        var high = (int)Math.Ceiling(Math.Log10(Math.Max(10, lines.Max(line => line.Ratios[^1]))));
        var bottom = Top + (lines.Count * LineHeight);
        List<string> parts =
        [
            $"<svg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 {Width} {bottom + 10}' width='{Width}' style='font: 13px sans-serif'>",
            "<rect width='100%' height='100%' fill='white'/>",
            Text(Table, Top - 8, "table") + Text(Peer, Top - 8, "peer") + Text(Width - 10, Top - 8, "range", "end"),
            Text(X(1) - 8, 18, "Cluster is slower", "end", Loss) + Text(X(1) + 8, 18, "Cluster is faster", "start", Win),
        ];
        for (var power = low; power <= high; power++)
        {
            var tick = Math.Pow(10, power);
            parts.Add($"<path d='M{X(tick)} {Top}V{bottom}' stroke='{(power == 0 ? "black" : "#ddd")}'/>");
            parts.Add(Text(X(tick), Top - 8, $"{Figure.Format(tick, 1)}×", "middle"));
        }

        foreach (var (index, (table, peer, ratios)) in lines.Index())
        {
            var y = Top + (index * LineHeight) + 10;
            var range = string.Join(" to ", new[] { ratios[0], ratios[^1] }.Select(ratio => Figure.Format(ratio, 2)).Distinct());
            parts.Add(table is "" ? "" : $"<path d='M{Table} {y - 10}H{Width - 10}' stroke='#ddd'/>{Text(Table, y + 4, table)}");
            parts.Add(Text(Peer, y + 4, peer) + Text(Width - 10, y + 4, range, "end"));
            parts.AddRange(ratios.Select(ratio => ratio < 1
                ? $"<rect x='{X(ratio) - 4}' y='{y - 4}' width='8' height='8' fill='{Loss}' opacity='.75'/>"
                : $"<circle cx='{X(ratio)}' cy='{y}' r='4.5' fill='{Win}' opacity='.75'/>"));
        }

        return $"{string.Join('\n', parts.Where(part => part.Length > 0))}\n</svg>\n";

        int X(double ratio) => Left + (int)Math.Round((Right - Left) * (Math.Log10(ratio) - low) / (high - low));
    }

    private static string Text(int x, int y, string text, string anchor = "start", string color = "black") =>
        $"<text x='{x}' y='{y}' text-anchor='{anchor}' fill='{color}'>{SecurityElement.Escape(text)}</text>";
}
