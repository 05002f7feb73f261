using System.Text.RegularExpressions;

namespace Cluster.Sagas;

/// <summary>Validates saga IDs and the names of sagas and steps.</summary>
internal static partial class SagaNames
{
    public static bool IsKind(string name) => Kind().IsMatch(name);

    public static bool IsStep(string name) => Step().IsMatch(name);

    public static bool IsId(string id) => Id().IsMatch(id);

    /// <exception cref="ArgumentException">The string is not a valid saga ID.</exception>
    public static string CheckedId(string id)
    {
        ArgumentException.ThrowIfNullOrEmpty(id);
        return IsId(id)
            ? id
            : throw new ArgumentException(
                $"'{id}' is not a valid saga ID. Use 1 to 128 letters, digits, '-', '_', '.', ':' or '@'.", nameof(id));
    }

    [GeneratedRegex(@"\A[A-Za-z0-9._-]{1,64}\z")]
    private static partial Regex Kind();

    [GeneratedRegex(@"\A[A-Za-z0-9_-]{1,64}\z")]
    private static partial Regex Step();

    [GeneratedRegex(@"\A[A-Za-z0-9._:@-]{1,128}\z")]
    private static partial Regex Id();
}
