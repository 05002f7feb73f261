using System.Globalization;
using System.Text;

namespace Cluster.Shared;

/// <summary>Replaces SQL's clock functions by a constant, because PostgreSQL gives a whole transaction one time.</summary>
internal static class FixedClock
{
    /// <summary>Replaces each call of a function without arguments, or each use of a keyword, by a time.</summary>
    public static string Replace(string sql, string function, DateTimeOffset time, bool isKeyword = false)
    {
        var tokens = SqlToken.Read(sql.Contains(function, StringComparison.OrdinalIgnoreCase) ? sql : "").ToList();
        var text = time.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss.ffffff", CultureInfo.InvariantCulture);
        var (edited, copied) = (new StringBuilder(), 0);
        for (var at = 0; at < tokens.Count; at++)
        {
            var isCall = isKeyword ? !IsColumnName(at) : HasParentheses(at);
            if (isCall && Is(at, function))
            {
                edited.Append(sql.AsSpan(copied..tokens[at].Start)).Append("CAST('").Append(text).Append("+00' AS TIMESTAMPTZ)");
                copied = tokens[isKeyword ? at : at + 2].End;
            }
        }

        return copied == 0 ? sql : edited.Append(sql.AsSpan(copied)).ToString();

        bool IsColumnName(int at) => Is(at - 1, ".") || Is(at - 1, "AS");

        bool HasParentheses(int at) => Is(at + 1, "(") && Is(at + 2, ")");

        bool Is(int at, string token) => tokens.ElementAtOrDefault(at).Is(token);
    }
}
