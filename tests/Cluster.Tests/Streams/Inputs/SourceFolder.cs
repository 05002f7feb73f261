using System.Text.Json.Nodes;
using Cluster.Silo;
using Cluster.Silo.Streams.Inputs;
using Cluster.Streams;
using Cluster.Tests.Security;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Time.Testing;

namespace Cluster.Tests.Streams.Inputs;

/// <summary>A temporary folder, and file sources that read it with a fake clock.</summary>
internal sealed class SourceFolder : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly IOptions<ClusterDataOptions> _options = Options.Create(new ClusterDataOptions { MaxLineBytes = 64 << 10 });
    private readonly DateTimeOffset _started = DateTimeOffset.UtcNow.AddSeconds(-1);
    private readonly LoggerFactory _loggers;

    public SourceFolder() => _loggers = new LoggerFactory([Log]);

    public FakeTimeProvider Time { get; } = new(DateTimeOffset.UtcNow);

    public CollectedLog Log { get; } = new();

    /// <summary>A position with only the fields that 0.2.0 stored.</summary>
    public static string AsOldRelease(string position)
    {
        string[] known = ["Path", "Key", "At", "Taken", "Seen", "Start", "End", "IsCut"];
        return new JsonArray([.. JsonNode.Parse(position)!["Files"]!.AsArray().Select(
            file => new JsonObject(known.Select(name => KeyValuePair.Create(name, file![name]?.DeepClone()))))]).ToJsonString();
    }

    public string File(string name) => _folder.File(name);

    public Logger<T> Logger<T>() => new(_loggers);

    public TextFileSource Source(string name, string? encoding = null) =>
        new(new TextFiles(File(name), encoding), _options, Logger<TextFileSource>(), Time) { StreamStartedAt = _started };

    public SourceRun<string> Lines(string name, string? encoding = null) => new(() => Source(name, encoding));

    public SourceRun<T> Records<T>(string name, Cluster.Data.CsvOptions? options = null) => new(() => name.Contains(".csv")
        ? new CsvFileSource<T>(new CsvFiles<T>(File(name), options), _options, Logger<CsvFileSource<T>>(), Time)
        : new JsonFileSource<T>(new JsonFiles<T>(File(name)), _options, Logger<JsonFileSource<T>>(), Time));

    /// <summary>Advances the clock so that the source lists its files again, and then reads.</summary>
    public Task<List<T>> ReadAsync<T>(SourceRun<T> run, int limit = int.MaxValue)
    {
        Time.Advance(TimeSpan.FromSeconds(1));
        return run.ReadAsync(limit);
    }

    public void Dispose()
    {
        _loggers.Dispose();
        _folder.Dispose();
    }
}
