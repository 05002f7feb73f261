using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using Cluster.Formats;
using Cluster.Learning.Training;

namespace Cluster.Learning.Running;

/// <summary>
/// Finds the categories of columns such as postal codes. Reading a table stops at <see cref="ColumnProfile.MaxCategories"/>, because most
/// such columns are names or IDs that no model uses.
/// </summary>
internal sealed record ManyCategories(TableSource Source, int Column) : Work
{
    public const int MaxCount = 200_000;

    public override long Size => Source.Size(1);

    /// <summary>Returns the table with those of the named columns as categories that have too many strings so far.</summary>
    public static async Task<OpenTable> ReadAsync(Learner learner, TrainingWorkers workers, OpenTable table, IEnumerable<string> names)
    {
        var source = table.Source;
        foreach (var index in names.Select(source.IndexOf).Where(index => index >= 0 && source.Media is null))
        {
            if (source.Columns[index] is not { Kind: SourceColumnKind.Text, Distinct: null } column)
                continue;

            var found = (Strings)(await learner.ComputeAsync(workers, new ManyCategories(source, index), source))!;
            if (found.Values.Count > MaxCount)
            {
                throw new TableException(
                    $"Column '{column.Name}' has more than {MaxCount:N0} different values, too many for categories. "
                    + "Drop it for training. To predict, split the table or use Predict in a pipeline.");
            }

            SourceColumn[] columns = [.. source.Columns];
            columns[index] = Accents.Merge(
                column with { Kind = SourceColumnKind.Category, Categories = [.. found.Values.Order(StringComparer.Ordinal)] });

            // The cached blocks of the table lack this column. All tasks that add it share the new ones.
            var id = SHA256.HashData([.. source.Id.ToByteArray(), .. MemoryMarshal.AsBytes<int>([index])]);
            source = source with { Id = new Guid(id.AsSpan(0, 16)), Columns = columns };
        }

        return table with { Source = source };
    }

    /// <summary>The strings of a part's column, with null for a missing value.</summary>
    public static IEnumerable<string?> Load(TableSource source, int part, int column)
    {
        var file = source.Files[source.Parts[part].File];
        var hasMarkers = file is CsvTableFile || column >= file.Places.Length;
        return source.LoadTexts(part, column).Select(text => text.Length == 0 || IsMarker(text) ? null : text);

        bool IsMarker(string text) => hasMarkers && source.Settings.IsMissingCategory(Encoding.UTF8.GetBytes(text));
    }

    public override Partial Compute(int unit, TrainingMemory memory, CancellationToken cancellationToken) =>
        new Strings([.. Load(Source, unit, Column).OfType<string>().Distinct().Take(MaxCount + 1)]);

    private sealed record Strings(HashSet<string> Values) : Partial
    {
        public override Partial Merge(Partial other)
        {
            if (Values.Count <= MaxCount)
                Values.UnionWith(((Strings)other).Values);
            return this;
        }
    }
}
