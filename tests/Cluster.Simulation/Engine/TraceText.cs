using System.Runtime.CompilerServices;

#pragma warning disable CS0436 // InvariantInterpolation.cs hides the platform's handler on purpose.

namespace Cluster.Simulation.Engine;

/// <summary>An interpolated string that is formatted only when tracing is on, so that ordinary runs avoid the cost.</summary>
[InterpolatedStringHandler]
internal ref struct TraceText
{
    private DefaultInterpolatedStringHandler _text;

    public TraceText(int literalLength, int formattedCount, World world, out bool wanted)
    {
        wanted = world.Traces;
        _text = wanted ? new DefaultInterpolatedStringHandler(literalLength, formattedCount) : default;
    }

    public void AppendLiteral(string value) => _text.AppendLiteral(value);

    public void AppendFormatted<T>(T value) => _text.AppendFormatted(value);

    public string ToText() => _text.ToStringAndClear();
}
