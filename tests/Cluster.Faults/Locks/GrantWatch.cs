using System.Text;
using System.Text.Json;
using Cluster.TestKit.Histories;

namespace Cluster.Faults.Locks;

/// <summary>Tails the clients' history files and tracks their grants.</summary>
internal sealed class GrantWatch : IDisposable
{
    private readonly List<(StreamReader Reader, StringBuilder Torn)> _files = [];
    private readonly Dictionary<string, long> _latest = [];

    /// <summary>The number of grants so far.</summary>
    public int Count { get; private set; }

    public void Follow(string file) =>
        _files.Add((new StreamReader(new FileStream(file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite)), new StringBuilder()));

    /// <summary>Counts the locks that were granted to a request made since the given time.</summary>
    public int NamesSince(long momentNs) => _latest.Values.Count(asked => asked >= momentNs);

    /// <summary>Reads the lines written since the last call.</summary>
    public void Update()
    {
        foreach (var (reader, torn) in _files)
        {
            var text = torn.Append(reader.ReadToEnd()).ToString();
            var end = text.LastIndexOf('\n') + 1;
            torn.Remove(0, end);
            foreach (var line in text[..end].Split('\n', StringSplitOptions.RemoveEmptyEntries))
            {
                if (JsonSerializer.Deserialize<HistoryEntry>(line) is { Op: "acquire", Ok: Outcome.Ok, Key: { } name } grant)
                {
                    Count++;
                    _latest[name] = Math.Max(grant.StartNs, _latest.GetValueOrDefault(name));
                }
            }
        }
    }

    public void Dispose() => _files.ForEach(file => file.Reader.Dispose());
}
