using System.Globalization;

namespace Cluster.Shapes;

/// <summary>
/// How Orleans tells a type's members apart: by the class that declares them, and there by their ids, of which parameters of a primary
/// constructor have their own. One number for the three.
/// </summary>
internal static class MemberKey
{
    private const int Layers = 16;

    public static uint Of(int layer, uint id, bool isParameter) =>
        unchecked((((id * 2) + (isParameter ? 1u : 0u)) * Layers) + (uint)(layer % Layers));

    public static int LayerOf(uint key) => (int)(key % Layers);

    public static uint IdOf(uint key) => key / Layers / 2;

    public static bool IsParameter(uint key) => key / Layers % 2 == 1;

    /// <summary>The member as a message names it.</summary>
    public static string Describe(uint key) => string.Create(CultureInfo.InvariantCulture, $"[Id({IdOf(key)})]");
}
