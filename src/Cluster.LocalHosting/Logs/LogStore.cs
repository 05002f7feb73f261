using System.Runtime.CompilerServices;
using System.Text;
using System.Text.RegularExpressions;
using System.Threading.Channels;
using Cluster.LocalHosting.Control;
using Cluster.Shared;

namespace Cluster.LocalHosting.Logs;

/// <summary>Writes each resource's log to a file, keeps its last lines in memory, and streams new lines to followers.</summary>
internal sealed partial class LogStore : IDisposable
{
    /// <summary>The resource name of the AppHost's own log.</summary>
    public const string AppHost = "apphost";

    /// <summary>Lines of each resource that are kept in memory.</summary>
    public const int Kept = 2_000;

    private const int FollowerCapacity = 10_000;
    private const long FileLimit = 16 * 1024 * 1024;

    private readonly string _folder;
    private readonly TimeProvider _time;
    private readonly Lock _lock = new();
    private readonly Dictionary<string, Log> _logs = [];
    private readonly HashSet<ChannelWriter<LogLine>> _followers = [];
    private bool _isDisposed;

    public LogStore(string folder, TimeProvider time)
    {
        _folder = folder;
        _time = time;
        Directory.CreateDirectory(folder);
    }

    /// <summary>Raised for each line, in order, on the thread that reads it. Handlers must not block.</summary>
    public event Action<LogLine>? Appended;

    /// <summary>The file is rotated at each run and at 16 MiB. The previous file is kept as <c>NAME.1.log</c>.</summary>
    public string FileOf(string resource) => Path.Combine(_folder, resource + ".log");

    public void Append(string resource, bool isError, string text)
    {
        // Dashboard viewers can read these logs, and Aspire logs the sign-in link of its own dashboard.
        text = SignInToken().Replace(text, "/login?t=(hidden)");
        lock (_lock)
        {
            if (_isDisposed)
                return;

            if (!_logs.TryGetValue(resource, out var log))
                _logs[resource] = log = new Log { File = Begin(resource) };

            var line = new LogLine(_time.GetUtcNow(), resource, isError, text);
            try
            {
                log.File?.WriteLine($"{line.At.UtcDateTime:yyyy-MM-ddTHH:mm:ss.fffZ} {(isError ? "err" : "out")} {text}");
                if (log.File?.BaseStream.Position >= FileLimit)
                {
                    log.File.Dispose();
                    log.File = Begin(resource);
                }
            }
            catch (IOException e)
            {
                // A full disk must not crash the AppHost, so only stop writing the file.
                log.File = null;
                Publish(log, line with { IsError = true, Text = $"{FileOf(resource)} cannot be written any more: {e.Message}" });
            }

            Publish(log, line);
        }
    }

    /// <summary>The last lines of the resources that match, oldest first.</summary>
    public IReadOnlyList<LogLine> Tail(Func<string, bool> resources, int count)
    {
        lock (_lock)
            return [.. _logs.Where(l => resources(l.Key)).SelectMany(l => l.Value.Lines).OrderBy(l => l.At).TakeLast(count)];
    }

    /// <summary>
    /// Streams the last lines and then new ones, without gaps or duplicates. A reader that lags by more than 10,000 lines loses the oldest.
    /// The log files still have them.
    /// </summary>
    public async IAsyncEnumerable<LogLine> FollowAsync(
        Func<string, bool> resources, int tail, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var channel = Channel.CreateBounded<LogLine>(
            new BoundedChannelOptions(FollowerCapacity) { FullMode = BoundedChannelFullMode.DropOldest, SingleReader = true });
        lock (_lock)
        {
            foreach (var line in Tail(resources, tail))
                channel.Writer.TryWrite(line);

            _followers.Add(channel.Writer);
            if (_isDisposed)
                channel.Writer.Complete();
        }

        try
        {
            await foreach (var line in channel.Reader.ReadAllAsync(cancellationToken))
            {
                if (resources(line.Resource))
                    yield return line;
            }
        }
        finally
        {
            lock (_lock)
                _followers.Remove(channel.Writer);
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            _isDisposed = true;
            foreach (var log in _logs.Values)
                log.File?.Dispose();

            foreach (var follower in _followers)
                follower.TryComplete();
        }
    }

    private void Publish(Log log, LogLine line)
    {
        log.Lines.Enqueue(line);
        if (log.Lines.Count > Kept)
            log.Lines.Dequeue();

        foreach (var follower in _followers)
            follower.TryWrite(line);

        Appended?.Invoke(line);
    }

    [GeneratedRegex(@"/login\?t=[\w%-]+")]
    private static partial Regex SignInToken();

    private StreamWriter Begin(string resource)
    {
        var file = FileOf(resource);
        if (File.Exists(file))
            Disk.Replace(file, Path.ChangeExtension(file, ".1.log"));

        return new StreamWriter(
            new FileStream(Disk.OpenShared(file, FileMode.CreateNew, FileAccess.Write), FileAccess.Write), new UTF8Encoding(false))
        {
            AutoFlush = true,
            NewLine = "\n",
        };
    }

    private sealed class Log
    {
        public StreamWriter? File { get; set; }

        public Queue<LogLine> Lines { get; } = [];
    }
}
