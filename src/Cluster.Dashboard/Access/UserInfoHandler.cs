using System.IdentityModel.Tokens.Jwt;
using System.Security.Claims;
using System.Text.Encodings.Web;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authentication.OpenIdConnect;
using Microsoft.Extensions.Options;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;

namespace Cluster.Dashboard.Access;

/// <summary>Asks the provider's UserInfo endpoint only if the ID token lacks the name or the roles.</summary>
internal sealed partial class UserInfoHandler(
    IOptionsMonitor<OpenIdConnectOptions> options, ILoggerFactory loggers, HtmlEncoder html, UrlEncoder url)
    : OpenIdConnectHandler(options, loggers, html, url)
{
    protected override async Task<HandleRequestResult> GetUserInformationAsync(
        OpenIdConnectMessage message, JwtSecurityToken jwt, ClaimsPrincipal principal, AuthenticationProperties properties)
    {
        if (Options.ClaimActions.Any(wanted => principal.FindFirst(wanted.ClaimType) is null))
        {
            try
            {
                return await base.GetUserInformationAsync(message, jwt, principal, properties);
            }
            catch (HttpRequestException e)
            {
                // Some providers refuse an access token that was issued for another API. The ID token may still grant a role.
                LogUnavailable(Logger, e);
            }
        }

        return HandleRequestResult.Success(new AuthenticationTicket(principal, properties, Scheme.Name));
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "The provider's UserInfo endpoint failed, so the sign-in uses only the ID token.")]
    private static partial void LogUnavailable(ILogger logger, Exception failure);
}
