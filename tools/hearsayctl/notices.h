/* notices.h - the last lines with which `answer` tells `ask` that a reply is no success. */
#ifndef HEARSAYCTL_NOTICES_H
#define HEARSAYCTL_NOTICES_H

#define NOTICE_START "[hearsayctl"
#define NOTICE_CUT NOTICE_START " has cut this reply]"
#define NOTICE_FAILED NOTICE_START ": the program ended with status %d]"

#endif
