using System.ComponentModel.DataAnnotations;
using ClusterActors.RoomHubs;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.SignalR;

namespace WebShop;

public sealed record Announcement([Required, MaxLength(200)] string Text);

/// <summary>Sends a text to every open home page, on whichever instance it is connected.</summary>
[ApiController]
[Authorize]
[Route("api/announcements")]
public sealed class AnnouncementsController(IHubContext<RoomHub> hub) : ControllerBase
{
    [HttpPost]
    public Task Post(Announcement announcement) => hub.Clients.All.SendAsync("announcement", User.Identity!.Name, announcement.Text);
}
