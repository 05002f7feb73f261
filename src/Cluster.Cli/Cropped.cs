using Spectre.Console.Rendering;

namespace Cluster.Cli;

/// <summary>Truncates a live display to the terminal's width. A wrapped line would be one line to Spectre and two on the screen.</summary>
internal sealed class Cropped(IRenderable inner) : IRenderable
{
    public Measurement Measure(RenderOptions options, int maxWidth)
    {
        var measured = inner.Measure(options, Terminal.UnlimitedWidth);
        return new Measurement(Math.Min(measured.Min, maxWidth), Math.Min(measured.Max, maxWidth));
    }

    public IEnumerable<Segment> Render(RenderOptions options, int maxWidth)
    {
        foreach (var line in Segment.SplitLines(inner.Render(options, Terminal.UnlimitedWidth)))
        {
            foreach (var segment in Segment.Truncate(line, maxWidth))
                yield return segment;

            yield return Segment.LineBreak;
        }
    }
}
