namespace Cluster.Benchmarks.Scale;

/// <summary>Draws gain against silos as SVG. Rows whose smallest clusters are equal share a panel.</summary>
internal static class GainPlot
{
    private const int PanelWidth = 440, Height = 330, Left = 45, Right = 315, Top = 35, Bottom = 285;

    private static readonly string[] Colors = ["#0072b2", "#d55e00", "#009e73", "#cc79a7", "#e69f00", "#56b4e9", "#000000", "#7b3294"];

    public static string Draw(IEnumerable<ScaleRow> rows)
    {
        var panels = rows.Where(row => row.Points.Length > 1).GroupBy(row => row.Points[0].Silos)
            .Select((panel, at) => $"<g transform='translate({at * PanelWidth})'>\n{string.Join('\n', Panel([.. panel]))}\n</g>").ToList();
        return $"""
            <svg xmlns='http://www.w3.org/2000/svg' width='{panels.Count * PanelWidth}' height='{Height}' style='font: 13px sans-serif'>
            <rect width='100%' height='100%' fill='white'/>
            {string.Join('\n', panels)}
            </svg>

            """;
    }

    private static IEnumerable<string> Panel(ScaleRow[] rows)
    {
        var sizes = rows.SelectMany(row => row.Points).Select(point => point.Silos).Distinct().Order().ToList();
        var ideal = (double)sizes[^1] / sizes[0];
        var maxGain = Math.Ceiling(Math.Max(ideal, rows.Max(row => row.Points.Max(row.Gain))));
        yield return Text(Left, Top - 15, $"gain over {sizes[0]} {(sizes[0] == 1 ? "silo" : "silos")}", "start");
        yield return Text((Left + Right) / 2, Bottom + 36, "silos", "middle");
        for (var gain = 0; gain <= maxGain; gain++)
            yield return $"<path d='M{Left} {Y(gain)}H{Right}' stroke='#ddd'/>{Text(Left - 8, Y(gain) + 4, $"{gain}", "end")}";
        foreach (var silos in sizes)
            yield return Text(X(silos), Bottom + 18, $"{silos}", "middle");
        yield return $"<path d='M{Left} {Y(1)}L{Right} {Y(ideal)}' stroke='gray' stroke-dasharray='5'/>";
        yield return $"<g fill='gray'>{Text(Right + 12, Top + 4, "- - ideal", "start")}</g>";
        foreach (var (at, row) in rows.OrderByDescending(row => row.Gain(row.Points[^1])).Index())
        {
            var (color, dots) = (Colors[at % Colors.Length], Array.ConvertAll(row.Points, one => (X: X(one.Silos), Y: Y(row.Gain(one)))));
            yield return $"<g fill='{color}'>{Text(Right + 12, Top + 24 + 20 * at, $"{row.Name} {row.Gain(row.Points[^1]):F1}", "start")}";
            yield return $"<polyline points='{string.Join(' ', dots.Select(dot => $"{dot.X},{dot.Y}"))}' fill='none' stroke='{color}'/>";
            yield return $"{string.Concat(dots.Select(dot => $"<circle cx='{dot.X}' cy='{dot.Y}' r='3'/>"))}</g>";
        }

        int X(int silos) => Left + ((Right - Left) * (silos - sizes[0]) / (sizes[^1] - sizes[0]));
        int Y(double gain) => Bottom - (int)((Bottom - Top) * gain / maxGain);
    }

    private static string Text(int x, int y, string text, string anchor) => $"<text x='{x}' y='{y}' text-anchor='{anchor}'>{text}</text>";
}
