using System.Globalization;
using System.Text.Json;

namespace Cluster.Silo.Migrations;

/// <summary>
/// Converts a stream's position in a PostgreSQL table. Releases up to 0.5.0 stored the key, then <c>+</c> and the rows taken of that key
/// if there were any, and then four 32-bit numbers if the table's mark was known, with a space for 0 and a tab for 1.
/// </summary>
internal static class RowPositionMigration
{
    public static string Apply(string position)
    {
        if (position.StartsWith('{'))
            return position;

        var digits = position.TrimEnd();
        long[] numbers = [.. digits.Split('+').Select(number => long.Parse(number, CultureInfo.InvariantCulture))];
        var bits = position[digits.Length..].Replace(' ', '0').Replace('\t', '1');
        int[] words = [.. bits.Chunk(32).Select(word => Convert.ToInt32(new string(word), 2))];
        var mark = words is [] ? null : new { Shape = words[0], Files = words[1], Sequence = words[2], Writer = (uint)words[3] };
        return JsonSerializer.Serialize(new { Key = numbers[0], Taken = numbers.ElementAtOrDefault(1), Mark = mark });
    }
}
