using System.Globalization;
using System.Text;
using System.Text.Json;
using Cluster.Silo.Streams.Hosting;
using Cluster.Streams.Protocol;

namespace Cluster.Silo.Streams.Inputs.Changes;

/// <summary>
/// Stores the rows that a view source has emitted, since the view keeps no history. A document holds rows with counts to add, and never
/// changes. An index lists all documents, so that those of uncommitted epochs get deleted, too. Reading does not depend on the index.
/// </summary>
internal sealed class ViewJournal(StreamDocuments documents, StreamPlan plan, StreamPiece source)
{
    private readonly string _index = $"view.{plan.Life:N}.{source.Slot}";

    /// <summary>Adds to the count of a row, and removes the row at zero.</summary>
    public static void Add(Dictionary<string, int> rows, string row, int count)
    {
        if ((rows[row] = rows.GetValueOrDefault(row) + count) == 0)
            rows.Remove(row);
    }

    public async Task<Dictionary<string, int>> ReadAsync(string[] names)
    {
        var rows = new Dictionary<string, int>();
        foreach (var name in names)
        {
            using var reader = new BinaryReader(new MemoryStream(await documents.ReadAsync(PathOf(name))));
            while (reader.BaseStream.Position < reader.BaseStream.Length)
                Add(rows, reader.ReadString(), reader.ReadInt32());
        }

        return rows;
    }

    /// <summary>Writes a document with a higher number than those of the current position, and returns its name.</summary>
    public async Task<string> WriteAsync(Dictionary<string, int> rows, string[] current)
    {
        using var content = new MemoryStream();
        await using var writer = new BinaryWriter(content, Encoding.UTF8);
        foreach (var (row, count) in rows)
        {
            writer.Write(row);
            writer.Write(count);
        }

        var known = (await ListAsync()).Union(current).ToList();
        var name = $"{known.Select(NumberOf).DefaultIfEmpty().Max() + 1}.{Guid.NewGuid():N}";
        await documents.WriteAsync(_index, JsonSerializer.SerializeToUtf8Bytes(known.Append(name)));
        await documents.WriteAsync(PathOf(name), content.ToArray());
        return name;
    }

    /// <summary>
    /// Deletes the documents that a committed position has left behind. Later positions add only higher numbers, so this is safe even
    /// in a reader that has been replaced.
    /// </summary>
    public async Task TrimAsync(string[] committed)
    {
        var known = committed.Length == 0 ? [] : await ListAsync();
        var unneeded = known.Except(committed).Where(name => NumberOf(name) <= NumberOf(committed[^1])).ToList();
        if (unneeded.Count > 0)
        {
            await documents.DeleteAsync(unneeded.Select(PathOf));
            await documents.WriteAsync(_index, JsonSerializer.SerializeToUtf8Bytes(known.Except(unneeded)));
        }
    }

    public async Task DeleteAsync() => await documents.DeleteAsync([.. (await ListAsync()).Select(PathOf), _index]);

    public async Task<string[]> ListAsync() =>
        await documents.FindAsync(_index) is { } index ? JsonSerializer.Deserialize<string[]>(index)! : [];

    private static long NumberOf(string name) => long.Parse(name.Split('.')[0], CultureInfo.InvariantCulture);

    private string PathOf(string name) => $"{_index}.{name}";
}
