using Cluster.Formats;
using Cluster.Learning.Running;
using Cluster.Learning.Training;

namespace Cluster.Silo.Graphs;

/// <summary>Applies the header of a KONECT or Matrix Market file to all input files, because a split file has only one header.</summary>
internal sealed record DeclaredGraph(string Path, GraphHeader Header)
{
    /// <summary>Returns null if no file has a header.</summary>
    public static DeclaredGraph? Of(TableSource source)
    {
        var all = source.Files.OfType<CsvTableFile>().Where(file => file.Dialect.Graph is not null)
            .Select(file => new DeclaredGraph(file.File.Path, file.Dialect.Graph!)).ToList();
        if (all is not [var first, ..])
            return null;

        if (all.Skip(1).FirstOrDefault(next => next.Header != first.Header || next.Header.Size is not null) is { } other)
            throw new TableException($"{first.Path} and {other.Path} are two matrices, or different kinds of graph. Read one at a time.");

        return first.Header.Size is { Entries: var entries } && entries != source.Rows
            ? throw new TableException(
                $"The matrix in {first.Path} declares {entries:N0} entries, but has {source.Rows:N0}. Check that the file is complete.")
            : first;
    }

    public IEnumerable<string> Warnings(bool askedForUndirected)
    {
        if (Header.IsBipartite)
        {
            yield return $"{Path} declares a bipartite graph, and numbers each side from 1. "
                + "The IDs of its second column are read as -1, -2 and so on, and edges lead both ways.";
        }
        else if (Header is { IsUndirected: true, Size: null } && !askedForUndirected)
        {
            yield return $"{Path} begins with '% sym', so edges lead both ways (Undirected; --undirected). "
                + "Remove that line if they do not.";
        }
    }

    /// <summary>Adds the vertices of a matrix that have no edge. <paramref name="found"/> is null if the IDs are strings.</summary>
    public VertexTable? Complete(VertexTable? found, long maxBytes)
    {
        if (found is null && (Header.IsBipartite || Header.Size is not null))
            throw new TableException($"{Path} declares a matrix or a bipartite graph, whose IDs must be integers from 1. Correct them.");

        if (found is null || Header.Size is not { } size)
            return found;

        var negative = Header.IsBipartite ? size.Columns : 0;
        var count = (long)negative + size.Rows;
        if (count * VertexTable.BytesPerVertex > maxBytes)
            throw FoundVertices.TooMany(count, maxBytes);

        long[] ids = [.. Enumerable.Range(-negative, negative), .. Enumerable.Range(1, size.Rows)];
        var degrees = new int[count];
        var all = found.Union(new(ids, null, degrees, degrees));
        return all.Count == count ? all : throw new TableException(
            $"{Path} has an entry outside its {size.Rows:N0} rows and {size.Columns:N0} columns, which count from 1. Correct the file.");
    }
}
