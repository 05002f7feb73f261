using System.Buffers;
using System.Runtime.CompilerServices;
using System.Text;
using Cluster.Formats;
using Cluster.Sql.Protocol;

namespace Cluster.Query;

/// <summary>Finds <see cref="LateSigns"/> in a part of a text. It knows nothing of the text before, so it may report too much.</summary>
internal sealed class SignSearch(LateSigns signs)
{
    private const byte Quote = (byte)'"';

    private readonly byte _separator = (byte)signs.Separator;
    private readonly HashSet<string> _keys = [.. signs.Keys.Select(key => $"\"{key}\"")];
    private readonly SearchValues<string> _anyCase =
        SearchValues.Create([.. signs.Keys.Select(key => $"\"{key}\"")], StringComparison.OrdinalIgnoreCase);

    /// <summary>Whether a sign begins in the first bytes of a text.</summary>
    /// <param name="text">Those bytes, and some after them unless they end the file.</param>
    /// <param name="length">How many they are. A line belongs to the part that has the line break before it.</param>
    /// <param name="startsLine">Whether the text begins the file.</param>
    public bool Finds(ReadOnlySpan<byte> text, int length, bool startsLine) =>
        _keys.Count > 0 ? HasKeyInOtherCase(text) : HasDoubtfulRow(text, length, startsLine);

    private static int LineLength(ReadOnlySpan<byte> text) =>
        text.IndexOfAny((byte)'\n', (byte)'\r') is >= 0 and var end ? end : text.Length;

    // A worker may run only one query, which must not wait for tiered compilation.
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private bool HasDoubtfulRow(ReadOnlySpan<byte> text, int length, bool startsLine)
    {
        var (hasLabels, hasQuotes) = (TotalsRow.MayHaveLabel(text), signs.Fields > 1 && text.Contains(Quote));
        if (!hasLabels && !hasQuotes)
            return false;

        for (var at = startsLine ? 0 : LineLength(text) + 1; at <= length && at < text.Length;)
        {
            var rest = text[at..];
            var line = rest[..LineLength(rest)];
            var isCutOff = line.Length == rest.Length && length < text.Length;
            var mayBeTotals = hasLabels && MayBeTotals(line);
            var maySwallowRows = hasQuotes && MaySwallowRows(line, rest);
            if (isCutOff || mayBeTotals || maySwallowRows)
                return true;

            at += line.Length + 1;
        }

        return false;
    }

    /// <summary>A header such as <c>city,total</c> has a label too, but no number.</summary>
    private bool MayBeTotals(ReadOnlySpan<byte> line)
    {
        var hasLabel = false;
        ReadOnlySpan<byte> first = default;
        for (var values = 0; !line.IsEmpty && (hasLabel || values < TotalsRow.LabelFields);)
        {
            line = line.TrimStart((byte)' ');
            var closed = line is [Quote, .. var inner] ? inner.IndexOf([Quote, _separator]) + 1 : 0;
            var end = line[closed..].IndexOf(_separator) is >= 0 and var found ? closed + found : line.Length;
            var field = line[..end].Trim("\" "u8);
            if (hasLabel && NumberText.IsNumber(field))
                return true;

            hasLabel |= TotalsRow.IsLabel(field);
            first = first.IsEmpty ? field : first;
            values += field.IsEmpty ? 0 : 1;
            line = line[Math.Min(end + 1, line.Length)..];
        }

        return hasLabel && NumberText.IsNumber(first);
    }

    private bool MaySwallowRows(ReadOnlySpan<byte> line, ReadOnlySpan<byte> rest)
    {
        var last = line.LastIndexOf(Quote);
        if (last < 0)
            return false;

        var before = line[..last].TrimEnd((byte)' ');
        var opensField = before.IsEmpty || before[^1] == _separator;
        if (!opensField || line.Count(_separator) != signs.Fields - 1)
            return false;

        var closing = rest[line.Length..].IndexOf(Quote);
        var end = line.Length + closing;
        return closing < 0 || QuotedLines.LookLikeRows(rest[..(end + LineLength(rest[end..]))], _separator, signs.Fields);
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private bool HasKeyInOtherCase(ReadOnlySpan<byte> bytes)
    {
        var buffer = ArrayPool<char>.Shared.Rent(bytes.Length);
        ReadOnlySpan<char> text = buffer.AsSpan(0, Encoding.UTF8.GetChars(bytes, buffer));
        var (keys, hasOther) = (_keys.GetAlternateLookup<ReadOnlySpan<char>>(), false);
        while (!hasOther && text.IndexOfAny(_anyCase) is >= 0 and var start)
        {
            var end = start + 2 + text[(start + 1)..].IndexOf('"');
            hasOther = !keys.Contains(text[start..end]) && text[end..].TrimStart() is [':', ..];
            text = text[end..];
        }

        ArrayPool<char>.Shared.Return(buffer);
        return hasOther;
    }
}
