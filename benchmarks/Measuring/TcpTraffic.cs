using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;

namespace Cluster.Benchmarks.Measuring;

/// <summary>The traffic on the open TCP connections of the given processes, as reported by <c>ss</c>.</summary>
internal sealed partial class TcpTraffic
{
    // Keyed by direction, so that a connection between two measured processes counts once, although ss lists it twice.
    private readonly Dictionary<(long FromPort, long ToPort), (long Segments, long Bytes)> _sent = [];

    public static async Task<TcpTraffic> ReadAsync(int[] processes, CancellationToken cancellationToken)
    {
        using var ss = Process.Start(new ProcessStartInfo("ss", "-tinpHO") { RedirectStandardOutput = true })!;
        var sockets = Socket().Matches(await ss.StandardOutput.ReadToEndAsync(cancellationToken));
        var traffic = new TcpTraffic();
        foreach (var socket in sockets.Where(socket => processes.Contains((int)Number(socket, "pid"))))
        {
            var (own, peer) = (Number(socket, "own"), Number(socket, "peer"));
            traffic._sent[(own, peer)] = (Counter(socket, "data_segs_out"), Counter(socket, "bytes_sent"));
            traffic._sent.TryAdd((peer, own), (Counter(socket, "data_segs_in"), Counter(socket, "bytes_received")));
        }

        return traffic._sent.Count > 0 ? traffic : throw new InvalidOperationException("ss lists no connection of the silos.");
    }

    /// <summary>The segments with data, and their bytes. A connection that has closed in between is not counted.</summary>
    public (long Segments, long Bytes) Since(TcpTraffic earlier) => (
        _sent.Sum(now => now.Value.Segments - earlier._sent.GetValueOrDefault(now.Key).Segments),
        _sent.Sum(now => now.Value.Bytes - earlier._sent.GetValueOrDefault(now.Key).Bytes));

    // ss leaves out counters that are zero.
    private static long Counter(Match socket, string name) =>
        Regex.Match(socket.Value, $@" {name}:(?<count>\d+)") is { Success: true } counter ? Number(counter, "count") : 0;

    private static long Number(Match match, string group) => long.Parse(match.Groups[group].ValueSpan, CultureInfo.InvariantCulture);

    [GeneratedRegex(@":(?<own>\d+) +\S+:(?<peer>\d+) +users:.*?pid=(?<pid>\d+).*")]
    private static partial Regex Socket();
}
