using Cluster.Benchmarks.Measuring;
using Cluster.Benchmarks.WordCount;
using Cluster.Data;
using DuckDB.NET.Data;

namespace Cluster.Benchmarks.Pipelines;

/// <summary>A contender that finds the most frequent words.</summary>
internal sealed class TopWordsContender(
    string name, bool isOnSilos, Func<CancellationToken, Task<IEnumerable<(string Word, long Count)>>> count) : IContender
{
    public const int Top = 1000;

    public string Name => name;

    public bool IsOnSilos => isOnSilos;

    public async Task<string> RunAsync(CancellationToken cancellationToken) =>
        string.Join('\n', (await count(cancellationToken)).Select(word => $"{word.Word} {word.Count}"));

    public static TopWordsContender Job(ClusterData data, string input) =>
        new("Cluster", isOnSilos: true, async cancellationToken =>
            (await data.WordCountAsync(new WordCountOptions { Paths = [input], Top = Top }, cancellationToken: cancellationToken)).Top
                .Select(word => (word.Key, word.Value)));

    public static TopWordsContender Pipeline(string name, Dataset<KeyValuePair<string, long>> words) =>
        new(name, isOnSilos: true, async cancellationToken => (await words.TopAsync(Top, cancellationToken))
            .Select(word => (word.Key, word.Value)));

    public static TopWordsContender Linq(string input) =>
        new("LINQ", isOnSilos: false, _ => Task.FromResult(File.ReadLines(input)
            .SelectMany(line => line.Words())
            .CountBy(word => word)
            .OrderByDescending(word => word.Value).ThenBy(word => word.Key, Utf8Order.Instance)
            .Take(Top)
            .Select(word => (word.Key, (long)word.Value))
            .ToList()
            .AsEnumerable()));

    public static TopWordsContender DuckDb(string input) => new("DuckDB", isOnSilos: false, async cancellationToken =>
    {
        await using var connection = new DuckDBConnection("DataSource=:memory:");
        await connection.OpenAsync(cancellationToken);
        await using var command = connection.CreateCommand();
        command.CommandText = $"{DuckDbContender.CountOf(input)} ORDER BY n DESC, word LIMIT {Top}";
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        var words = new List<(string, long)>();
        while (await reader.ReadAsync(cancellationToken))
            words.Add((reader.GetString(0), reader.GetInt64(1)));

        return words;
    });
}
