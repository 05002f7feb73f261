using System.Globalization;
using Cluster.Data;

namespace Cluster.Programs.Data;

/// <summary>
/// A word count mapper that delays each chunk by the <c>milliseconds</c> setting. The chunk that contains <see cref="Held"/> blocks until
/// the file named by the <c>gate</c> setting exists, so the job cannot finish while a test injects faults. The silos load this class from
/// their folder of job assemblies.
/// </summary>
public sealed class SlowWordMapper : Mapper
{
    public const string Held = "held";

    private static readonly TimeSpan Look = TimeSpan.FromMilliseconds(10);
    private TimeSpan _pause;
    private string _gate = "";

    public override void Configure(IReadOnlyDictionary<string, string> settings)
    {
        _pause = TimeSpan.FromMilliseconds(int.Parse(settings["milliseconds"], CultureInfo.InvariantCulture));
        _gate = settings["gate"];
    }

    public override void Map(ReadOnlySpan<byte> lines, MapOutput output)
    {
        Thread.Sleep(_pause);
        while (lines.IndexOf("held"u8) >= 0 && !File.Exists(_gate))
            Thread.Sleep(Look);

        foreach (var range in lines.SplitAny(" \n"u8))
        {
            if (!lines[range].IsEmpty)
                output.Emit(lines[range], 1);
        }
    }
}
