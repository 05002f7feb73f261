using System.Net;
using System.Text.RegularExpressions;

namespace Cluster.Browser;

/// <summary>A client that keeps sending its session's cookie, even after the dashboard has asked it to delete the cookie.</summary>
internal static partial class KeptCookie
{
    public static async Task<HttpClient> SignInAsync(string url, string token)
    {
        var (address, cookies) = (new Uri(url), new CookieContainer());
        using var browser = new HttpClient(new SocketsHttpHandler { CookieContainer = cookies }) { BaseAddress = address };
        var fields = HiddenField().Matches(await browser.GetStringAsync("/sign-in"))
            .ToDictionary(field => field.Groups[1].Value, field => field.Groups[2].Value);
        fields["Token"] = token;
        using var form = new FormUrlEncodedContent(fields);
        (await browser.PostAsync("/sign-in", form)).EnsureSuccessStatusCode();

        var kept = new HttpClient(new SocketsHttpHandler { UseCookies = false }) { BaseAddress = address };
        kept.DefaultRequestHeaders.Add("Cookie", cookies.GetCookieHeader(address));
        return kept;
    }

    [GeneratedRegex("type=\"hidden\" name=\"([^\"]+)\" value=\"([^\"]*)\"")]
    private static partial Regex HiddenField();
}
