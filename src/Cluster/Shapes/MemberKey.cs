using System.Globalization;

namespace Cluster.Shapes;

/// <summary>
/// Packs the three values by which Orleans identifies a member into one number: the declaring class, the ID, and whether the member is a
/// primary constructor parameter. Those parameters have a separate ID space.
/// </summary>
internal static class MemberKey
{
    private const int Layers = 16;

    public static uint Of(int layer, uint id, bool isParameter) =>
        unchecked((((id * 2) + (isParameter ? 1u : 0u)) * Layers) + (uint)(layer % Layers));

    public static int LayerOf(uint key) => (int)(key % Layers);

    public static uint IdOf(uint key) => key / Layers / 2;

    public static bool IsParameter(uint key) => key / Layers % 2 == 1;

    /// <summary>Formats a key for error messages.</summary>
    public static string Describe(uint key) => string.Create(CultureInfo.InvariantCulture, $"[Id({IdOf(key)})]");
}
