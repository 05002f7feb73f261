using System.Buffers;
using System.Globalization;
using System.Text;
using Cluster.Formats;

namespace Cluster.Query;

/// <summary>Finds out whether a column of a CSV file holds numbers, and how they are written. DuckDB takes 1,5 or n/a for text, and then sorts the column as text.</summary>
internal sealed class SavedColumn
{
    private static readonly CsvSettings Markers = new();
    private static readonly SearchValues<byte> PlainBytes = SearchValues.Create("0123456789.eE+-"u8);

    private bool _fitsPoint = true;
    private bool _fitsComma = true;
    private bool _hasNumber;
    private bool _hasComma;
    private bool _hasPoint;
    private bool _isPlain = true;

    /// <summary>Whether the numbers can only be read with a decimal comma (true) or point (false); null if the column does not tell.</summary>
    public bool? Evidence => _fitsPoint == _fitsComma ? null : _fitsPoint ? (_hasPoint ? false : null) : (_hasComma ? true : null);

    /// <summary>Whether it holds numbers with a decimal comma (true) or point (false); null for another column. <see cref="Decide"/> sets it.</summary>
    public bool? DecimalComma { get; private set; }

    /// <summary>Whether DuckDB would not read its numbers as they are meant.</summary>
    public bool IsMisread => DecimalComma is { } comma && (!_isPlain || (comma && _hasPoint));

    public void See(ReadOnlySpan<byte> field)
    {
        if (field.IsEmpty || !(_fitsPoint || _fitsComma) || Ascii.EqualsIgnoreCase(field, "nan"u8))
        {
            return;
        }

        _isPlain &= IsPlain(field);
        if (Markers.IsMissing(field))
        {
            return;
        }

        // Postal codes and the like, whose zeros count.
        var isCode = field is [(byte)'0', >= (byte)'0' and <= (byte)'9', ..];
        _fitsPoint = _fitsPoint && !isCode && NumberText.TryParse(field, decimalComma: false, out _);
        _fitsComma = _fitsComma && !isCode && NumberText.TryParse(field, decimalComma: true, out _);
        (_hasNumber, _hasComma, _hasPoint) = (true, _hasComma || field.Contains((byte)','), _hasPoint || field.Contains((byte)'.'));
    }

    /// <summary>Chooses the decimal sign. Returns false if all numbers are like 1,234 and nothing tells which it is.</summary>
    /// <param name="ofFile">The <see cref="Evidence"/> of the file's columns, if they agree.</param>
    public bool Decide(bool? ofFile)
    {
        DecimalComma = (_hasNumber && _fitsPoint, _hasNumber && _fitsComma) switch
        {
            (true, true) => ofFile ?? false,
            (true, false) => false,

            // Without a comma anywhere, 192.168.100.200 is no number.
            (false, true) when _hasComma || ofFile == true => true,
            _ => null,
        };
        return !(_fitsPoint && _fitsComma && _hasComma && ofFile is null);
    }

    /// <summary>A field of a number column as DuckDB reads it; null if it is no number.</summary>
    public string? ToPlain(ReadOnlySpan<byte> field)
    {
        var (text, comma) = (Encoding.UTF8.GetString(field), DecimalComma!.Value);
        return Ascii.EqualsIgnoreCase(field, "nan"u8) ? text
            : Markers.IsMissing(field) ? ""
            : !NumberText.TryParse(field, comma, out var number) ? null
            : IsPlain(field) && !(comma && field.Contains((byte)'.')) ? text
            : !field.ContainsAny("eE"u8) && new CsvNumbers(comma, ';').TryParse(text, out decimal exact) ? exact.ToString(CultureInfo.InvariantCulture)
            : number.ToString("r", CultureInfo.InvariantCulture);
    }

    private static bool IsPlain(ReadOnlySpan<byte> field) => !field.ContainsAnyExcept(PlainBytes) && field[^1] != '-';
}
