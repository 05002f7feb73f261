using System.Runtime.InteropServices;
using System.Text;
using Cluster.Formats;

namespace Cluster.Learning.Training;

/// <summary>Profiles the fields of a column in one part of a table.</summary>
internal sealed class ColumnCounter(CsvSettings settings)
{
    /// <summary>Fields up to this length are looked up without making a string.</summary>
    public const int ShortField = 256;

    private readonly Dictionary<string, long> _markers = [];
    private HashSet<string>? _values = [];
    private long _missing;
    private long _spaces;

    public ColumnSurvey Survey { get; } = new();

    public ColumnProfile Profile => new(_missing, _values, _spaces) { Markers = _markers };

    public static ReadOnlySpan<char> Decode(ReadOnlySpan<byte> field, Span<char> text) =>
        field.Length <= text.Length ? text[..Encoding.UTF8.GetChars(field, text)] : Encoding.UTF8.GetString(field);

    public void See(ReadOnlySpan<byte> field, long line, bool isTextCell = false)
    {
        var isMissing = settings.IsMissingCategory(field);
        if (isTextCell && !isMissing)
            Survey.SeeTextCell(field, line);
        else
            Survey.See(isMissing ? default : field, line);
        if (!isMissing && field.Contains((byte)' '))
            _spaces += ColumnProfile.SpacesOf(field, (byte)' ');
        if (isMissing)
            _missing++;
        else if (_values is not null)
            Add(_values, field);
        if (!field.IsEmpty && (isMissing || MissingValues.Contains(field)))
            CountMarker(field);
    }

    private void CountMarker(ReadOnlySpan<byte> field) => CollectionsMarshal.GetValueRefOrAddDefault(
        _markers.GetAlternateLookup<ReadOnlySpan<char>>(), Decode(field, stackalloc char[ShortField]), out _)++;

    private void Add(HashSet<string> texts, ReadOnlySpan<byte> field)
    {
        texts.GetAlternateLookup<ReadOnlySpan<char>>().Add(Decode(field, stackalloc char[ShortField]));
        if (_values?.Count > ColumnProfile.MaxCategories)
            _values = null;
    }
}

/// <summary>Converts a column's fields to numbers: a category to its index in the sorted list, a missing value to NaN.</summary>
/// <param name="column">The column.</param>
/// <param name="file">The file's index in the table.</param>
/// <param name="settings">The user's CSV settings.</param>
internal sealed class ColumnLoader(SourceColumn column, int file, CsvSettings settings)
{
    private readonly FeatureText? _numbers = column.Kind == SourceColumnKind.Number ? column.Forms[file] : null;

    private readonly Dictionary<string, int>.AlternateLookup<ReadOnlySpan<char>> _places =
        Accents.PlacesOf(column).GetAlternateLookup<ReadOnlySpan<char>>();

    /// <summary>Returns false for a field that the column did not have when the table was read.</summary>
    public bool TryRead(ReadOnlySpan<byte> field, out double value)
    {
        value = double.NaN;
        if (_numbers is { } numbers)
            return settings.IsMissingCategory(field) || numbers.TryRead(field, out value);

        // A marker may be a category of this column.
        return (!field.IsEmpty && TryPlace(field, out value)) || settings.IsMissingCategory(field);
    }

    private bool TryPlace(ReadOnlySpan<byte> field, out double value)
    {
        var isKnown = _places.TryGetValue(ColumnCounter.Decode(field, stackalloc char[ColumnCounter.ShortField]), out var place);
        value = isKnown ? place : double.NaN;
        return isKnown;
    }
}
